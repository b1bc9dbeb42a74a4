// Writers that remember every acknowledged write, for tests that kill members meanwhile.

import { KvClient } from "../support/kv-client.ts";

/** What one writer did to one key: writes that were answered, then at most one that was not. */
interface Written {
  readonly acknowledged: number;
  /** Value of the last acknowledged write; 0 for none. */
  readonly value: number;
  /** Value of the last write when its outcome is unknown. */
  readonly unanswered?: number;
}

/** Writers, each on keys of its own with values that only rise. */
export class WriteLoad {
  readonly #written = new Map<string, Written>();
  readonly #clients: KvClient[];
  readonly #writers: Promise<void>[] = [];
  #running = true;
  #acknowledgedCount = 0;

  constructor(endpoints: readonly string[], writersPerEndpoint: number) {
    this.#clients = endpoints.map((endpoint) => new KvClient(endpoint));
    this.#clients.forEach((client, at) => {
      for (let i = 0; i < writersPerEndpoint; i++) {
        this.#writers.push(this.#write(client, `writer-${at}-${i}`));
      }
    });
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Resolves once `count` more writes have been acknowledged. */
  async progress(count: number, withinMs: number): Promise<void> {
    const target = this.#acknowledgedCount + count;
    const untilMs = performance.now() + withinMs;
    while (this.#acknowledgedCount < target) {
      if (performance.now() > untilMs) {
        throw new Error(
          `no progress: ${target - this.#acknowledgedCount} of ${count} writes short`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  async stop(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#writers);
    for (const client of this.#clients) {
      client.close();
    }
  }

  /**
   * What is wrong in what the store holds: values that are not the last ones, and versions that
   * tell of a write that was lost, or done twice, before others to the same key.
   */
  async problems(client: KvClient): Promise<string[]> {
    const reply = await client.range({
      key: Buffer.from("writer-"),
      rangeEnd: Buffer.from("writer."),
    });
    const found = new Map(reply.kvs.map((kv) => [Buffer.from(kv.key).toString(), kv]));
    const problems: string[] = [];
    for (const [key, { acknowledged, value, unanswered }] of this.#written) {
      const kv = found.get(key);
      const stored = Number(Buffer.from(kv?.value ?? []));
      const expected = stored === unanswered ? acknowledged + 1 : acknowledged;
      if (stored !== value && stored !== unanswered) {
        problems.push(`${key}: acknowledged ${value}, stored ${stored === 0 ? "nothing" : stored}`);
      } else if ((kv?.version ?? 0) !== expected) {
        problems.push(`${key}: ${expected} writes made ${stored}, its version is ${kv?.version}`);
      }
    }
    return problems;
  }

  async #write(client: KvClient, name: string): Promise<void> {
    let epoch = 0;
    for (let round = 1; this.#running; round++) {
      const key = `${name}-${epoch}-${round % 50}`;
      const { acknowledged, value } = this.#written.get(key) ?? { acknowledged: 0, value: 0 };
      this.#written.set(key, { acknowledged, value, unanswered: round });
      try {
        await client.put(key, String(round), 1_000);
        this.#written.set(key, { acknowledged: acknowledged + 1, value: round });
        this.#acknowledgedCount++;
      } catch {
        // Its outcome is unknown and may yet show, over later values: leave these keys alone.
        epoch++;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    }
  }
}
