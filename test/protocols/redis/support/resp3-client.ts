// A client for version 3 of the protocol that hands over every message in the order of its arrival.

import { connect, type Socket } from "node:net";

/** Numbers, texts, null, and lists of them; maps and sets are lists too. */
export type Value = string | number | null | readonly Value[];

export class Resp3Client {
  /** Resolves when the connection is over, whoever has ended it. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #onPush: (message: readonly Value[]) => void;
  #text = "";
  #at = 0;
  #waiting: ((reply: Value) => void)[] = [];

  private constructor(port: number, onPush: (message: readonly Value[]) => void) {
    this.#onPush = onPush;
    this.#socket = connect(port, "127.0.0.1");
    this.#socket.setEncoding("latin1");
    this.#socket.on("data", (text: string) => this.#read(text));
    this.#socket.on("error", () => undefined);
    this.closed = new Promise((resolve) => this.#socket.once("close", () => resolve()));
  }

  /** Where nobody answers, the client is closed. */
  static async connect(
    port: number,
    onPush: (message: readonly Value[]) => void = () => undefined,
  ): Promise<Resp3Client> {
    const client = new Resp3Client(port, onPush);
    await Promise.race([client.send("HELLO 3"), client.closed]);
    return client;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** `command` is a line, or its words. Calls back at the very place of the reply. */
  ask(command: string | readonly string[], onReply: (reply: Value) => void): void {
    const words = typeof command === "string" ? command.split(" ") : command;
    const bulks = words.map((word) => `$${word.length}\r\n${word}\r\n`).join("");
    this.#waiting.push(onReply);
    this.#socket.write(`*${words.length}\r\n${bulks}`);
  }

  send(command: string | readonly string[]): Promise<Value> {
    return new Promise((resolve) => this.ask(command, resolve));
  }

  /** The next commands leave together. */
  cork(work: () => void): void {
    this.#socket.cork();
    work();
    this.#socket.uncork();
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(text: string): void {
    this.#text += text;
    while (this.#text !== "") {
      this.#at = 0;
      const isPush = this.#text.startsWith(">");
      const value = this.#value();
      if (value === undefined) {
        return;
      }
      this.#text = this.#text.slice(this.#at);
      if (isPush) {
        this.#onPush(value as readonly Value[]);
      } else {
        this.#waiting.shift()?.(value);
      }
    }
  }

  /** Undefined when it has not come whole. */
  #value(): Value | undefined {
    const end = this.#text.indexOf("\r\n", this.#at);
    if (end < 0) {
      return undefined;
    }
    const marker = this.#text[this.#at] as string;
    const line = this.#text.slice(this.#at + 1, end);
    this.#at = end + 2;
    if (marker === "_") {
      return null;
    }
    if (marker === ":") {
      return Number(line);
    }
    if (marker === "$" || marker === "=") {
      const from = this.#at;
      this.#at += Number(line) + 2;
      return this.#at > this.#text.length ? undefined : this.#text.slice(from, this.#at - 2);
    }
    if ("*~>%".includes(marker)) {
      const items: Value[] = [];
      for (let left = Number(line) * (marker === "%" ? 2 : 1); left > 0; left--) {
        const item = this.#value();
        if (item === undefined) {
          return undefined;
        }
        items.push(item);
      }
      return items;
    }
    return line;
  }
}
