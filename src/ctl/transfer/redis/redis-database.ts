// One database of the cluster's Redis keys.

import { fromUtf8 } from "../../../base/index.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import type { RedisConnection, Words } from "./redis-connection.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";

export class RedisDatabase {
  readonly connection: RedisConnection;

  private constructor(connection: RedisConnection) {
    this.connection = connection;
  }

  /** It holds until the connection selects another one. */
  static async select(connection: RedisConnection, index: number): Promise<RedisDatabase> {
    const database = new RedisDatabase(connection);
    await database.run(["SELECT", String(index)]);
    return database;
  }

  /** Rejects with CommandError if one of them is refused. */
  async runAll(commands: readonly Words[]): Promise<RedisReply[]> {
    const replies = await this.connection.runAll(commands);
    const refusal = replies.flat().find((reply) => reply instanceof RedisRefusal);
    if (refusal !== undefined) {
      throw new CommandError(exitCodes.error, refusal.text);
    }
    return replies;
  }

  async run(words: Words): Promise<RedisReply> {
    return (await this.runAll([words]))[0] ?? null;
  }

  /** The keys that begin with `prefix`, each once and in no order. No page is empty. */
  async *pages(prefix: Uint8Array): AsyncGenerator<Uint8Array[], void> {
    const literal = Buffer.from(prefix)
      .toString("latin1")
      .replaceAll(/[\\*?[\]]/g, "\\$&");
    const pattern = Buffer.from(`${literal}*`, "latin1");
    let cursor = "0";
    do {
      const reply = await this.run(["SCAN", cursor, "MATCH", pattern, "COUNT", "1000"]);
      const [next, keys] = reply as [Uint8Array, Uint8Array[]];
      cursor = fromUtf8(next);
      if (keys.length > 0) {
        yield keys;
      }
    } while (cursor !== "0");
  }

  /** Resolves with how many there were. */
  async delete(keys: readonly Uint8Array[]): Promise<number> {
    return keys.length === 0 ? 0 : Number(await this.run(["UNLINK", ...keys]));
  }
}
