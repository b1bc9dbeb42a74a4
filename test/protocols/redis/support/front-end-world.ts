// A Redis front end on its own port, with its data in memory, and clients that speak raw bytes.

import { connect, type Socket } from "node:net";
import { expect } from "vitest";
import { AuthStore } from "../../../../src/state/auth/index.ts";
import {
  type Caller,
  type Clock,
  MetricsRegistry,
  silentLogger,
} from "../../../../src/base/index.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import { realClock } from "../../../../src/node/index.ts";
import { AccessChanges } from "../../../../src/node/access/access-changes.ts";
import {
  BufferedTotal,
  ClientPort,
  clientPortLimits,
  type UnreadLimits,
} from "../../../../src/net/listener/index.ts";
import { RedisFrontEnd } from "../../../../src/protocols/redis/index.ts";
import { Admission } from "../../../../src/admission/index.ts";
import { memberId } from "../../etcd/fake-node.ts";
import { noDataOf } from "../../etcd/no-data.ts";
import { MemoryExecutor } from "./memory-executor.ts";

const auth = new AuthStore();

/** What the front end asks of a member, where nobody needs to log in. */
const member = {
  auth,
  accessChanges: new AccessChanges(),
  ...noDataOf(memberId),
  standing: { leader: 1n },
  status: () => ({ memberId: 1n, leader: 1n, term: 3, applied: 9, safeFollowerCount: 1 }),
  read: (_caller: Caller, _linearizable: boolean, read: (state: unknown) => unknown) =>
    read({ auth, members: () => members }),
} as unknown as NodeHandle;

const members = [1n, 2n, 3n].map((id) => ({
  id,
  name: `m${id}`,
  clientUrls: [`http://10.0.0.${id}:2379`],
  peerUrls: [`http://10.0.0.${id}:2380`],
  isLearner: false,
}));

/** Sends bytes, and reads what is answered. */
export class RawClient {
  readonly socket: Socket;
  #text = "";
  #isClosed = false;
  #changed: () => void = () => undefined;

  constructor(port: number) {
    this.socket = connect(port, "127.0.0.1");
    this.socket.setEncoding("latin1");
    this.socket.on("data", (text: string) => {
      this.#text += text;
      this.#changed();
    });
    this.socket.on("error", () => undefined);
    this.socket.on("close", () => {
      this.#isClosed = true;
      this.#changed();
    });
  }

  send(bytes: string | Uint8Array): this {
    this.socket.write(typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes);
    return this;
  }

  /** Takes the rest of the line. */
  async line(): Promise<string> {
    while (!this.#text.includes("\r\n") && !this.#isClosed) {
      await new Promise<void>((resolve) => {
        this.#changed = resolve;
      });
    }
    const [line = ""] = this.#text.split("\r\n", 1);
    this.#text = this.#text.slice(line.length + 2);
    return line;
  }

  /** Takes what is expected, as it comes; for the end of the connection as "<closed>". */
  async reads(expected: string): Promise<string> {
    const { length } = expected.replace("<closed>", "");
    const isDone = (): boolean =>
      this.#isClosed || (this.#text.length >= length && !expected.endsWith("<closed>"));
    while (!isDone()) {
      await new Promise<void>((resolve) => {
        this.#changed = resolve;
      });
    }
    const read = this.#text.slice(0, length);
    this.#text = this.#text.slice(length);
    return read + (this.#isClosed && this.#text === "" ? "<closed>" : "");
  }
}

export type Dialog = readonly (readonly [sent: string, answer: string])[];

/** Lines typed by hand, and what must be answered; ";" ends a line. */
export async function talk(client: RawClient, lines: Dialog): Promise<RawClient> {
  for (const [sent, answer] of lines) {
    const expected = answer.replaceAll(";", "\r\n");
    client.send(`${sent.replaceAll(";", "\r\n")}\r\n`);
    expect(await client.reads(expected), sent).toBe(expected);
  }
  return client;
}

export class FrontEndWorld implements AsyncDisposable {
  readonly data = new MemoryExecutor();
  readonly port: number;
  readonly frontEnd: RedisFrontEnd;
  readonly #clientPort: ClientPort;
  readonly #admission: Admission;

  private constructor(
    data: MemoryExecutor,
    clientPort: ClientPort,
    admission: Admission,
    port: number,
    frontEnd: RedisFrontEnd,
  ) {
    this.data = data;
    this.frontEnd = frontEnd;
    this.#clientPort = clientPort;
    this.#admission = admission;
    this.port = port;
  }

  /** `buffered` counts what clients make the member hold. */
  static async open(
    buffered: BufferedTotal = new BufferedTotal(),
    unreadLimits: Partial<UnreadLimits> = {},
    stateBytesMax?: number,
    admissionClock: Clock = realClock,
  ): Promise<FrontEndWorld> {
    const data = new MemoryExecutor();
    const admission = new Admission({
      registry: new MetricsRegistry(),
      handle: member,
      clock: admissionClock,
      logger: silentLogger,
      requestBytesMax: 1024 * 1024,
      stateBytesMax,
    });
    const registry = new MetricsRegistry();
    const connections = { max: clientPortLimits.connectionsMax, refused: () => 0 };
    const parts = {
      executor: data,
      admission,
      clock: realClock,
      registry,
      connections,
      writeBytesMax: 1024 * 1024,
    };
    const clientPort = new ClientPort({
      ...clientPortLimits,
      frontEnds: [],
      buffered,
      unreadLimits,
    });
    const frontEnd = new RedisFrontEnd(parts);
    const { port } = await clientPort.listen({
      host: "127.0.0.1",
      port: 0,
      plaintext: true,
      tls: false,
      only: frontEnd,
    });
    return new FrontEndWorld(data, clientPort, admission, port, frontEnd);
  }

  /** What its connections keep. */
  get stateBytes(): number {
    return this.#admission.memory.state.bytes;
  }

  connect(): RawClient {
    return new RawClient(this.port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#clientPort.close(100);
    this.#admission.close();
  }
}
