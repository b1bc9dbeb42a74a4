// Redis and Memcached clients that write through every member while members are replaced, and know
// afterwards what each member must hold.

import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";
import { Redis } from "ioredis";

/** Each kind adds one to a counter of its own, by way of its protocol's other writes. */
const kinds = ["transaction", "script", "user", "memcached"] as const;
type Kind = (typeof kinds)[number];

const script =
  "redis.call('XADD', KEYS[2], 'MAXLEN', 5, '*', 'at', cjson.encode({ os.clock() })) " +
  "return redis.call('INCR', KEYS[1])";

async function askMemcached(port: number, request: string): Promise<string> {
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  try {
    socket.write(`${request}\r\n`);
    return String((await once(socket, "data", { signal: AbortSignal.timeout(10_000) }))[0]);
  } finally {
    socket.destroy();
  }
}

/** Nothing is sent twice. */
async function withRedis<T>(port: number, work: (redis: Redis) => Promise<T>): Promise<T> {
  const redis = new Redis(port, "127.0.0.1", { lazyConnect: true, retryStrategy: () => null });
  redis.on("error", () => undefined);
  try {
    await redis.connect();
    return await work(redis);
  } finally {
    redis.disconnect();
  }
}

const writes: Readonly<Record<Kind, (port: number, round: number) => Promise<unknown>>> = {
  transaction: (port, round) =>
    withRedis(port, (redis) =>
      redis.multi().incr("transaction").zadd("rounds", round, `${port}`).exec(),
    ),
  script: (port) => withRedis(port, (redis) => redis.eval(script, 2, "script", "stream")),
  user: (port, round) =>
    withRedis(port, async (redis) => {
      await redis.call("ACL", "SETUSER", `at-${port}`, "reset", "on", `>${round}`, "~*", "+incr");
      await redis.auth(`at-${port}`, `${round}`);
      await redis.incr("user");
    }),
  async memcached(port) {
    const answer = await askMemcached(port, "ma memcached N0 J1");
    if (answer !== "HD\r\n") {
      throw new Error(answer);
    }
  },
};

export class DataLoad {
  readonly #acknowledged = { transaction: 0, script: 0, user: 0, memcached: 0 };
  readonly #unknown = { ...this.#acknowledged };
  readonly #writers: Promise<void>[];
  #isRunning = true;

  constructor(ports: readonly number[]) {
    this.#writers = ports.map((port) => this.#write(port));
  }

  /** Resolves once `count` more writes of each kind have been acknowledged. */
  async progress(count: number): Promise<void> {
    const before = { ...this.#acknowledged };
    while (kinds.some((kind) => this.#acknowledged[kind] < before[kind] + count)) {
      await setTimeout(20);
    }
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
  }

  /** The counters of a member that have lost a write or counted one twice, and its other data. */
  inspect(port: number): Promise<{ problems: string[]; data: string }> {
    return withRedis(port, async (redis) => {
      const problems: string[] = [];
      for (const kind of kinds) {
        const stored = Number(
          kind === "memcached"
            ? (await askMemcached(port, "mg memcached v")).split("\r\n")[1]
            : await redis.get(kind),
        );
        const least = this.#acknowledged[kind];
        if (!(stored >= least && stored <= least + this.#unknown[kind])) {
          problems.push(`${kind}: ${stored} stored, ${least} acknowledged`);
        }
      }
      const data = [
        await redis.xrange("stream", "-", "+"),
        await redis.zrange("rounds", "0", "-1", "WITHSCORES"),
        await redis.acl("LIST"),
      ];
      return { problems, data: JSON.stringify(data) };
    });
  }

  async #write(port: number): Promise<void> {
    for (let round = 0; this.#isRunning; round++) {
      const kind = kinds[round % kinds.length] as Kind;
      try {
        await writes[kind](port, round);
        this.#acknowledged[kind]++;
      } catch {
        this.#unknown[kind]++;
        await setTimeout(200);
      }
    }
  }
}
