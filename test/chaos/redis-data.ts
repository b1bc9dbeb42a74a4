// Compares the Redis data of two members.

import { Resp3Client, type Value } from "../protocols/redis/support/resp3-client.ts";
import { demand } from "../sim/violation.ts";
import { isError, type Words } from "./redis-client.ts";

/** The databases that the clients use. */
const databases = 3;
/** A key that clients write may differ between two reads. */
const comparisonsMax = 100;

/**
 * Reads all that both hold, each from its own store, while clients may go on writing. Throws
 * Violation when that differs, and another error when one of them cannot answer.
 */
export async function compareData(...ports: readonly [number, number]): Promise<void> {
  const pair = await Promise.all(ports.map((port) => Reader.connect(port)));
  const ask = (...words: Words): Promise<readonly Value[]> =>
    Promise.all(pair.map((reader) => reader.ask(words)));
  try {
    for (let database = 0; database < databases; database++) {
      await ask("SELECT", String(database));
      const keys = new Set((await Promise.all(pair.map((reader) => reader.keys()))).flat());
      for (const key of keys) {
        let [one, other] = await ask("DUMP", key);
        for (let tries = 1; one !== other; tries++) {
          demand(
            tries < comparisonsMax,
            `the members at ${ports.join(" and ")} differ in ${key} of database ${database}`,
          );
          [one, other] = await ask("DUMP", key);
        }
      }
    }
  } finally {
    pair.forEach((reader) => reader.close());
  }
}

class Reader {
  readonly #port: number;
  readonly #client: Resp3Client;

  private constructor(port: number, client: Resp3Client) {
    this.#port = port;
    this.#client = client;
  }

  static async connect(port: number): Promise<Reader> {
    return new Reader(port, await Resp3Client.connect(port));
  }

  async ask(words: Words): Promise<Value> {
    const { closed } = this.#client;
    const reply = await Promise.race([this.#client.send(words), closed.then(() => undefined)]);
    if (reply === undefined || isError(reply)) {
      const text = JSON.stringify(reply) ?? "nothing";
      throw new Error(`the member at ${this.#port} answers ${words.join(" ")} with ${text}`);
    }
    return reply;
  }

  async keys(): Promise<string[]> {
    const found: string[] = [];
    let cursor = "0";
    do {
      const [next, keys] = (await this.ask(["SCAN", cursor])) as [string, string[]];
      found.push(...keys);
      cursor = next;
    } while (cursor !== "0");
    return found;
  }

  close(): void {
    this.#client.close();
  }
}
