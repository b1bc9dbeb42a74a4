// One member of a test cluster: in memory, on fixed ports. It can be killed and started again.

import type { Logger } from "../base/index.ts";
import { configOf, type MemberServer, type NodeStatus, startServer } from "../server/index.ts";
import { MemoryDisk } from "../storage/index.ts";
import { type DynamoDbConfig, dynamoDbConfigOf } from "./dynamodb.ts";
import type { Links } from "./links.ts";
import type { ReservedPort } from "./reserved-ports.ts";

/** Options for all members. */
export interface TestNodeOptions {
  /** 40 by default. */
  readonly heartbeatIntervalMs?: number | undefined;
  /** 400 by default. After a kill, a cluster has no leader for once or twice this time. */
  readonly electionTimeoutMs?: number | undefined;
  /** Size of the data beyond which writes are refused, bytes; no limit by default. */
  readonly quotaBytes?: number | undefined;
  /** A logger with the interface of pino. By default nothing is logged. */
  readonly logger?: Logger | undefined;
}

/** The addresses of a member, and the first members of its cluster. */
export interface MemberPlace {
  readonly name: string;
  readonly client: ReservedPort;
  readonly peer: ReservedPort;
  readonly members: Readonly<Record<string, string>>;
}

export class TestMember implements AsyncDisposable {
  readonly name: string;
  /** "http://127.0.0.1:<port>", the same after every restart. */
  readonly clientUrl: string;
  readonly #place: MemberPlace;
  readonly #options: TestNodeOptions;
  readonly #logger: Logger;
  readonly #links: Links;
  readonly #disk = new MemoryDisk();
  #server: MemberServer | undefined;
  #starting: { readonly cancel: AbortController; readonly ended: Promise<unknown> } | undefined;

  /** Made by startTestCluster and startTestNode. */
  constructor(place: MemberPlace, options: TestNodeOptions, logger: Logger, links: Links) {
    this.name = place.name;
    this.clientUrl = `http://127.0.0.1:${place.client.port}`;
    this.#place = place;
    this.#options = options;
    this.#logger = logger;
    this.#links = links;
  }

  /** "127.0.0.1:<port>", for clients that take addresses without a scheme. */
  get endpoint(): string {
    return this.clientUrl.slice("http://".length);
  }

  /** For `new DynamoDBClient(...)` of AWS's SDK: this member, a region, and dummy credentials. */
  get dynamoDbConfig(): DynamoDbConfig {
    return dynamoDbConfigOf(this.clientUrl);
  }

  get running(): boolean {
    return this.#server !== undefined;
  }

  /** The current status of the member. Throws if it is not running. */
  status(): NodeStatus {
    if (this.#server === undefined) {
      throw new Error(`${this.name} is not running`);
    }
    return this.#server.status();
  }

  /**
   * Starts the member, or starts it again with everything that its log contained. Resolves when it
   * accepts clients, and rejects if it is killed or stopped before that.
   */
  async start(): Promise<void> {
    if (this.#server !== undefined || this.#starting !== undefined) {
      throw new Error(`${this.name} is running`);
    }
    const { name, members } = this.#place;
    const config = configOf({
      name,
      memory: true,
      clientUrls: this.clientUrl,
      peerUrls: members[name],
      cluster: { members },
      heartbeatIntervalMs: this.#options.heartbeatIntervalMs ?? 40,
      electionTimeoutMs: this.#options.electionTimeoutMs ?? 400,
      quotaBytes: this.#options.quotaBytes ?? Number.POSITIVE_INFINITY,
    });
    const cancel = new AbortController();
    const started = startServer(config, this.#logger, {
      disk: this.#disk,
      wrapTransport: (transport) => this.#links.transportOf(name, transport),
      signal: cancel.signal,
    })
      .then((server) => {
        this.#server = server;
      })
      .finally(() => {
        this.#starting = undefined;
      });
    this.#starting = { cancel, ended: started.catch(() => undefined) };
    await started;
  }

  /** Ends the member at once, like `kill -9`: connections break, and nothing is handed over. */
  async kill(): Promise<void> {
    if (this.#starting !== undefined) {
      await this.#cancelStart();
    }
    const server = this.#server;
    this.#server = undefined;
    if (server !== undefined) {
      this.#disk.sever();
      await server.kill();
    }
  }

  /** Stops the member in order: it hands leadership over and lets running calls end. */
  async stop(): Promise<void> {
    if (this.#starting !== undefined) {
      await this.#cancelStart();
    }
    const server = this.#server;
    this.#server = undefined;
    await server?.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    this.#place.client.release();
    this.#place.peer.release();
  }

  async #cancelStart(): Promise<void> {
    this.#starting?.cancel.abort(new Error(`${this.name} was ended while it started`));
    await this.#starting?.ended;
  }
}
