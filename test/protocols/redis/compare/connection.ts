// A connection on which commands are sent together. One character stands for each byte.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type Answers, parseAnswers } from "./answers.ts";

export type CommandLine = readonly string[];

export function encodeLines(lines: readonly CommandLine[]): string {
  return lines
    .flatMap((line) => [
      `*${line.length}\r\n`,
      ...line.map((arg) => `$${arg.length}\r\n${arg}\r\n`),
    ])
    .join("");
}

export class Connection implements Disposable {
  readonly #socket: Socket;

  private constructor(socket: Socket) {
    this.#socket = socket;
  }

  static async open(port: number): Promise<Connection> {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    await once(socket, "connect");
    return new Connection(socket);
  }

  /** Sends all commands at once, and waits for that many answers. */
  async run(lines: readonly CommandLine[], count: number = lines.length): Promise<Answers> {
    this.#socket.write(encodeLines(lines), "latin1");
    const chunks: Buffer[] = [];
    for (;;) {
      const [chunk] = (await once(this.#socket, "data")) as [Buffer];
      chunks.push(chunk);
      const answers = parseAnswers(Buffer.concat(chunks).toString("latin1"), count);
      if (answers !== undefined) {
        return answers;
      }
    }
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
