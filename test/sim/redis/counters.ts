// Counters that clients only add one to and read. So the values tell in which order the additions
// took effect, and which of them nobody was told about.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import { type Call, type RedisClient, untilAnswered } from "./client.ts";
import type { ScriptClient } from "./script-client.ts";
import { getNumber, increment, incrementAndFail, incrementAndFollow } from "./script-texts.ts";

const counters = 2;
/** Several of them are executed in parts, with others between. */
const slowIncrement = "for\tat=1,200000\tdo\tend\treturn\tredis.call('incr',KEYS[1])";
/** Is rolled back and sent again, and once more whenever another client has counted meanwhile. */
const askingIncrement =
  "local\tn=redis.call('incr',KEYS[1])\tlocal\tr=redis.call('pubsub','numsub',n)\treturn\tn+r[2]";

export interface CounterCall {
  readonly isIncrement: boolean;
  /** What the client was told; undefined when it does not know what has changes. */
  readonly value: number | undefined;
  readonly callMs: number;
  /** Infinity without an answer. */
  readonly returnMs: number;
}

export class Counters {
  /** Of scripts, as they should. */
  #failures = 0;
  /** By counter. */
  readonly #calls: (() => CounterCall[])[][] = Array.from({ length: counters }, () => []);

  async play(client: RedisClient): Promise<void> {
    const number = client.rng.below(counters);
    const isIncrement = client.rng.below(3) > 0;
    const line = `${isIncrement ? "INCR" : "GET"} counter${number}`;
    // Some come together, as in a pipeline.
    const lines = Array.from({ length: 1 + (client.rng.below(4) === 0 ? 2 : 0) }, () => line);
    const { call, done } = client.run(0, ...lines);
    this.#note(number, call, isIncrement, lines.length, (replies) => replies.map(Number));
    await done;
  }

  /** `valuesOf` gives what the replies say, for each of `count` values. */
  #note(
    number: number,
    call: Call,
    isIncrement: boolean,
    count: number,
    valuesOf: (replies: readonly Plain[]) => readonly number[],
  ): void {
    this.#calls[number]?.push(() => {
      const { callMs, returnMs, replies, isAnswered, isRefused } = call;
      const values = isAnswered ? valuesOf(replies ?? []) : [];
      return Array.from({ length: isRefused ? 0 : count }, (_, at) => ({
        ...{ isIncrement, callMs, returnMs },
        value: values[at],
      }));
    });
  }

  /** Scripts count several times, or fail after they have counted. */
  async playScript(scripts: ScriptClient): Promise<void> {
    const { rng } = scripts.client;
    const number = rng.below(counters);
    const run = { databaseIndex: 0, keys: [`counter${number}`] };
    const chance = rng.below(6);
    if (rng.below(8) === 0) {
      const lines = Array.from(
        { length: 3 },
        () => `EVAL ${rng.below(2) === 0 ? slowIncrement : askingIncrement} 1 counter${number}`,
      );
      const { call, done } = scripts.client.run(0, ...lines);
      this.#note(number, call, true, lines.length, (replies) => replies.map(Number));
      await done;
    } else if (chance === 0) {
      const onCall = (call: Call): void =>
        this.#note(number, call, false, 1, (replies) => replies.map(Number));
      await scripts.run(getNumber, { ...run, onCall });
    } else if (chance === 1) {
      const expected = /^ERR user_\w+:\d+: WRONGTYPE .* at (\d+) script: /;
      const onCall = (call: Call): void =>
        this.#note(number, call, true, 1, ([reply]) => [Number(expected.exec(String(reply))?.[1])]);
      const reply = await scripts.run(incrementAndFail, { ...run, expected, onCall });
      this.#failures += reply === undefined ? 0 : 1;
    } else {
      const count = 1 + rng.below(3);
      const onCall = (call: Call): void =>
        this.#note(number, call, true, count, ([values]) => (values as Plain[]).map(Number));
      await scripts.run(increment, { ...run, args: [count], onCall });
    }
  }

  /** By a script that goes on from there to the text under `key`. Returns what it has read. */
  async incrementAndFollow(scripts: ScriptClient, key: string): Promise<number | undefined> {
    const number = scripts.client.rng.below(counters);
    const reply = await scripts.run(incrementAndFollow, {
      databaseIndex: 0,
      keys: [`counter${number}`, key],
      onCall: (call) =>
        this.#note(number, call, true, 1, ([values]) => [Number((values as Plain[])[0])]),
    });
    return reply === undefined ? undefined : Number((reply as Plain[])[1]);
  }

  /** Reads what is there in the end. */
  async settle(client: RedisClient): Promise<void> {
    for (let number = 0; number < counters; number++) {
      const { replies, callMs, returnMs } = await untilAnswered(client, 0, `GET counter${number}`);
      const value = Number(replies?.[0] ?? 0);
      this.#calls[number]?.push(() => [{ isIncrement: false, value, callMs, returnMs }]);
    }
  }

  check(marks: Marks): void {
    marks.count("redis script failed", this.#failures);
    this.#calls.forEach((calls, number) => {
      const all = calls.flatMap((each) => each());
      const fault = faultOfCounter(all);
      demand(fault === undefined, () => `counter${number}: ${fault}`);
      marks.count("redis increment", all.filter(({ isIncrement }) => isIncrement).length);
    });
  }
}

/**
 * Why no order of the calls, true to real time, explains the values; undefined when there is one.
 * Each value is reached as early as possible, since what comes behind it can only gain by that.
 */
export function faultOfCounter(calls: readonly CounterCall[]): string | undefined {
  const increments = new Map<number, CounterCall>();
  const reads = new Map<number, CounterCall[]>();
  const unknown: CounterCall[] = [];
  let last = 0;
  for (const call of calls) {
    const { isIncrement, value } = call;
    if (value === undefined) {
      unknown.push(...(isIncrement ? [call] : []));
      continue;
    }
    last = Math.max(last, value);
    if (!isIncrement) {
      reads.set(value, [...(reads.get(value) ?? []), call]);
    } else if (increments.has(value)) {
      return `two increments were answered ${value}`;
    } else {
      increments.set(value, call);
    }
  }
  unknown.sort((a, b) => a.callMs - b.callMs);
  let atMs = 0;
  for (let value = 0; value <= last; value++) {
    if (value > 0) {
      const increment = increments.get(value) ?? unknown.shift();
      if (increment === undefined) {
        return `${value} was reached without an increment`;
      }
      if (increment.returnMs < atMs) {
        return `an increment to ${value} returned before a smaller value was there`;
      }
      atMs = Math.max(atMs, increment.callMs);
    }
    const told = reads.get(value) ?? [];
    if (told.some(({ returnMs }) => returnMs < atMs)) {
      return `${value} was read before it was reached`;
    }
    atMs = Math.max(atMs, ...told.map(({ callMs }) => callMs));
  }
  return undefined;
}
