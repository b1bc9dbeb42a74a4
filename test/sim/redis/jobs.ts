// Streams as queues of jobs, each with one consumer group. Every call that delivers entries has a
// consumer of its own, so the pending entries tell what it has done, even if it was not answered.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Marks } from "../marks.ts";
import { pick } from "../options.ts";
import { demand } from "../violation.ts";
import { type Call, type RedisClient, untilAnswered } from "./client.ts";
import { entriesOf, faultOfGroup, type GroupCalls, type GroupState } from "./group-check.ts";

/** Then a new stream is begun, so that comparing one stays cheap in a long run. */
const addsMax = 60;

interface Stream extends GroupCalls {
  readonly key: string;
  hasGroup: boolean;
}

export class Jobs {
  readonly #marks: Marks;
  readonly #streams: Stream[] = [];
  readonly #ends = new Map<Stream, GroupState>();

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  async play(client: RedisClient): Promise<void> {
    const stream = this.#current();
    const turn = stream.hasGroup
      ? pick(client.rng, [add, add, add, read, read, read, claim, acknowledge, acknowledge])
      : create;
    await turn(client, stream);
  }

  #current(): Stream {
    if ((this.#streams.at(-1)?.adds.length ?? addsMax) >= addsMax) {
      const key = `jobs${this.#streams.length}`;
      this.#streams.push({ key, hasGroup: false, adds: [], deliveries: [], acknowledgments: [] });
    }
    return this.#streams.at(-1) as Stream;
  }

  async settle(client: RedisClient): Promise<void> {
    for (const stream of this.#streams.filter(({ hasGroup }) => hasGroup)) {
      const { key } = stream;
      const reads = [`XRANGE ${key} - +`, `XINFO GROUPS ${key}`, `XPENDING ${key} g - + 1000`];
      const call = await untilAnswered(client, 0, ...reads);
      const [entries, [group], pending] = call.replies as [Plain, [Plain[]], Plain[][]];
      this.#ends.set(stream, {
        call,
        entries: entriesOf(entries),
        lastDeliveredId: String(group[group.indexOf("last-delivered-id") + 1]),
        pending: pending.map(([id, consumer, , deliveryCount]) => ({
          id: String(id),
          consumer: String(consumer),
          deliveryCount: Number(deliveryCount),
        })),
      });
    }
  }

  check(): void {
    for (const [stream, end] of this.#ends) {
      const fault = faultOfGroup(stream, end);
      demand(fault === undefined, () => `${stream.key}: ${fault}`);
      this.#marks.count("redis job added", end.entries.length);
      this.#marks.count("redis job pending", end.pending.length);
    }
  }
}

async function create(client: RedisClient, stream: Stream): Promise<void> {
  const words = ["XGROUP", "CREATE", stream.key, "g", "0", "MKSTREAM"] as const;
  const { call, done } = client.send(0, words, { expected: /^BUSYGROUP/ });
  await done;
  stream.hasGroup ||= call.isAnswered;
}

/** With IDMP a job is sent again if its answer was lost, and sometimes although it was not. */
async function add(client: RedisClient, { key, adds }: Stream): Promise<void> {
  const job = `job${adds.length}`;
  const isRepeatable = client.rng.below(2) === 0;
  const send = async (): Promise<Call> => {
    const line = `XADD ${key} ${isRepeatable ? `IDMP p ${job} ` : ""}* job ${job}`;
    const { call, done } = client.run(0, line);
    adds.push({ job, call });
    await done;
    return call;
  };
  const { isAnswered } = await send();
  if (isRepeatable && (!isAnswered || client.rng.below(4) === 0)) {
    await send();
  }
}

async function read(client: RedisClient, { key, deliveries }: Stream): Promise<void> {
  const consumer = `c${deliveries.length}`;
  const options = [
    ...pick(client.rng, [[], ["BLOCK", "400"]]),
    "COUNT",
    `${1 + client.rng.below(3)}`,
  ];
  const words = ["XREADGROUP", "GROUP", "g", consumer, ...options, "STREAMS", key, ">"] as const;
  const { call, done } = client.send(0, words);
  deliveries.push({ consumer, isClaim: false, call });
  await done;
}

async function claim(client: RedisClient, { key, deliveries }: Stream): Promise<void> {
  const consumer = `c${deliveries.length}`;
  const { call, done } = client.run(0, `XAUTOCLAIM ${key} g ${consumer} 0 0 COUNT 2`);
  deliveries.push({ consumer, isClaim: true, call });
  await done;
}

async function acknowledge(client: RedisClient, stream: Stream): Promise<void> {
  const told = stream.deliveries.flatMap(({ call }) => entriesOf(call.replies ?? []));
  if (told.length > 0) {
    const { id } = pick(client.rng, told);
    const { call, done } = client.run(0, `XACK ${stream.key} g ${id}`);
    stream.acknowledgments.push({ id, call });
    await done;
  }
}
