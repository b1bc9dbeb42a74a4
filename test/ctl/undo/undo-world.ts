// A member in this process, with a client of each protocol and the lines that it logs.

import { Redis } from "ioredis";
import { vi } from "vitest";
import { silentLogger } from "../../../src/base/index.ts";
import type { ServerConfig } from "../../../src/server/config.ts";
import { type MemberServer, startServer } from "../../../src/server/member-server.ts";
import { configOf } from "../../../src/server/node-options.ts";
import { RawDynamoDb } from "../../protocols/dynamodb/support.ts";
import { control, type Outcome, printed } from "../../support/control.ts";
import { askMemcached } from "../../support/memcached.ts";

export type Line = Readonly<Record<string, unknown>>;

export class UndoWorld implements AsyncDisposable {
  readonly url: string;
  readonly redis: Redis;
  readonly tables: RawDynamoDb;
  readonly lines: readonly Line[];
  /** Given with each command. */
  readonly flags: string[];
  readonly #server: MemberServer;
  readonly #clients: Redis[] = [];

  private constructor(server: MemberServer, lines: readonly Line[]) {
    this.#server = server;
    this.lines = lines;
    this.url = server.clientUrls[0] as string;
    this.flags = [`--endpoints=${this.url}`, "--command-timeout=20s"];
    this.redis = this.connect();
    this.tables = new RawDynamoDb(this.url);
  }

  /** In memory, unless it has a `dataDir`. */
  static async start(config: Partial<ServerConfig> = {}): Promise<UndoWorld> {
    const lines: Line[] = [];
    const keep = (fields: object, message: string): void => void lines.push({ ...fields, message });
    const base = configOf(config.dataDir ? { dataDir: config.dataDir } : { memory: true });
    const logger = { ...silentLogger, info: keep, warn: keep };
    return new UndoWorld(await startServer({ ...base, ...config }, logger), lines);
  }

  get port(): number {
    return Number(new URL(this.url).port);
  }

  connect(options: { username?: string; password?: string; db?: number } = {}): Redis {
    const client = new Redis({
      port: this.port,
      host: "127.0.0.1",
      enableReadyCheck: false,
      ...options,
    });
    this.#clients.push(client.on("error", () => undefined));
    return client;
  }

  memcached(lines: string): Promise<string> {
    return askMemcached(this.port, lines);
  }

  ctl(...args: string[]): Promise<string> {
    return printed([...this.flags, ...args]);
  }

  run(...args: string[]): Promise<Outcome> {
    return control([...this.flags, ...args]);
  }

  async createTable(TableName: string, others: object = {}): Promise<void> {
    const input = {
      TableName,
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
      ...others,
    };
    // A deleted table keeps its name for a moment.
    await vi.waitFor(() => this.tables.call("CreateTable", input), { timeout: 20_000 });
    await this.tables.call("DescribeTable", { TableName });
  }

  async putItem(TableName: string, id: string, others: object = {}): Promise<void> {
    await this.tables.call("PutItem", { TableName, Item: { id: { S: id }, ...others } });
  }

  async idsIn(TableName: string, others: object = {}): Promise<string[]> {
    type Page = { Items: { id: { S: string } }[] };
    const { Items } = await this.tables.call<Page>("Scan", { TableName, ...others });
    return Items.map(({ id }) => id.S).sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#clients.forEach((client) => client.disconnect());
    await this.#server.stop();
  }
}

/** Resolves once another second has begun, with its time. What is written afterwards is later. */
export async function nextSecond(): Promise<string> {
  const atMs = (Math.floor(Date.now() / 1_000) + 1) * 1_000;
  await vi.waitUntil(() => Date.now() >= atMs, { timeout: 20_000 });
  return new Date(atMs).toISOString().replace(".000", "");
}
