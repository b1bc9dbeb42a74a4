// The wait queues of blocked clients, as the log keeps them for all members.

import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../../src/base/index.ts";
import {
  waitQueuesOf,
  type AttemptReply,
} from "../../../../src/protocols/redis/commands/blocking/attempts.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import type { Wait } from "../../../../src/protocols/redis/commands/command.ts";
import type { WaitQueueChanges } from "../../../../src/protocols/redis/commands/blocking/wait-queues.ts";
import { KeySpace, transientDatabase } from "../../../../src/state/keyspace/index.ts";
import type { RedisPlace } from "../../../../src/wire/index.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

/** Each client has one command. Members are named as in "1.7": the member, and its start. */
class Queue {
  readonly world = new CommandWorld();
  news: WaitQueueChanges | undefined;

  /** Tries a command once; gives the answer, or the ticket by which the client waits. */
  take(member: string, line: string, ticket = 0): Plain {
    const waiters = [{ commandIndex: 0, member, ticket }];
    const { replies, queueChanges } = this.world.takeTurns({
      commands: [commandOf(line)],
      waiters,
    });
    this.news = queueChanges;
    const [answer, next] = replies[0] as AttemptReply;
    return next === 0 ? plain(answer) : next;
  }

  leave(member: string, line: string, ticket: number): void {
    this.news = this.world.takeTurns({ left: placesOf(member, line, ticket) }).queueChanges;
  }

  pass(member: string, line: string, ticket: number): void {
    this.news = this.world.takeTurns({ passed: placesOf(member, line, ticket) }).queueChanges;
  }

  /** The first one of each line that has changed, and how many of its member may try now. */
  get turns(): string[] {
    return (this.news?.changed ?? []).map(({ key, first, readyCount }) => {
      const who = first === undefined ? "nobody" : `${first.member} ${first.ticket}`;
      return `${fromUtf8(key)}: ${who}, ${readyCount}`;
    });
  }

  get collections(): number {
    return new KeySpace(this.world.store).database(transientDatabase).keyCount;
  }
}

function placesOf(member: string, line: string, ticket: number): RedisPlace[] {
  const { name, args } = commandOf(line);
  const wait = commands.get(name)?.waits?.(args) as Wait;
  return waitQueuesOf(0, wait).map((place) => ({ ...place, member, ticket }));
}

it("gives what is there to the clients that came first", () => {
  const queue = new Queue();
  const a = queue.take("1.1", "BLPOP k l 0") as number;
  expect(queue.turns).toEqual([`k: 1.1 ${a}, 0`, `l: 1.1 ${a}, 0`]);
  const b = queue.take("2.1", "BRPOP k k 0") as number;
  expect(b).toBeGreaterThan(a);
  expect(queue.turns).toEqual([`k: 1.1 ${a}, 0`]);
  queue.world.run("RPUSH k 1");
  // It came last, though the element was there before it.
  const c = queue.take("3.1", "BLPOP k 0") as number;
  expect(c).toBeGreaterThan(b);
  expect(queue.take("2.1", "BRPOP k k 0", b)).toBe(b);
  expect(queue.turns).toEqual([`k: 1.1 ${a}, 1`]);
  expect(queue.take("1.1", "BLPOP k l 0", a)).toEqual(["k", "1"]);
  expect(queue.turns).toEqual([`k: 2.1 ${b}, 0`, "l: nobody, 0"]);
  // There is enough for those that wait, and for one more.
  queue.world.run("RPUSH k 2 3 4");
  expect(queue.take("1.1", "BLPOP k 0")).toEqual(["k", "2"]);
  expect(queue.news).toBeUndefined();
  expect(queue.take("1.1", "BLMPOP 0 1 k LEFT COUNT 2")).toBeGreaterThan(c);
  const d = queue.take("3.1", "BLPOP k 0") as number;
  queue.leave("2.1", "BRPOP k k 0", b);
  expect(queue.turns).toEqual([`k: 3.1 ${c}, 1`]);
  expect(queue.take("3.1", "BLPOP k 0", c)).toEqual(["k", "3"]);
  expect(queue.take("3.1", "BLPOP k 0", d)).toBe(d);
});

it("lets clients of one member attempt together when they follow each other", () => {
  const queue = new Queue();
  const [a, b, , d] = ["1.1", "1.1", "2.1", "1.1"].map((member) =>
    queue.take(member, "BZPOPMIN k 0"),
  ) as [number, number, number, number];
  queue.world.run("ZADD k 1 m 2 n 3 o 4 p");
  expect(queue.take("1.1", "BZPOPMIN k 0", a)).toEqual(["k", "m", 1]);
  expect(queue.turns).toEqual([`k: 1.1 ${b}, 1`]);
  expect(queue.take("1.1", "BZPOPMIN k 0", d)).toEqual(["k", "n", 2]);
  expect(queue.turns).toEqual([`k: 1.1 ${b}, 1`]);
  queue.leave("1.1", "BZPOPMIN k 0", b);
  queue.world.run("DEL k");
  const rest = [0, 0, 0].map(() => queue.take("2.1", "BZPOPMIN k 0"));
  expect(rest).toHaveLength(3);
  queue.world.run("ZADD k 1 m 2 n 3 o");
  queue.leave("3.1", "BZPOPMIN k 0", 0);
  expect(queue.news?.changed[0]?.readyCount).toBe(3);
});

it("keeps clients apart that wait for other types, and keys that become something else", () => {
  const queue = new Queue();
  const list = queue.take("1.1", "BLPOP k 0") as number;
  const set = queue.take("2.1", "BZPOPMIN k 0") as number;
  queue.world.run("ZADD k 1 m");
  expect(queue.take("1.1", "BLPOP k 0")).toMatch("WRONGTYPE");
  expect(queue.take("1.1", "BLPOP k 0", list)).toBe(list);
  expect(queue.turns).toEqual([`k: 1.1 ${list}, 0`]);
  expect(queue.take("2.1", "BZPOPMIN k 0", set)).toEqual(["k", "m", 1]);
  queue.world.run("RPUSH k 1");
  queue.world.run("SET target x");
  expect(queue.take("1.1", "BLMOVE k target LEFT LEFT 0", list)).toMatch("WRONGTYPE");
  expect(queue.turns).toEqual(["k: nobody, 0"]);
});

it("drops all positions of a member that does not take its element", () => {
  const queue = new Queue();
  const [a, b] = [queue.take("1.1", "BLPOP k 0"), queue.take("1.1", "BLPOP l 0")] as number[];
  const c = queue.take("2.1", "BLPOP k l 0") as number;
  queue.world.run("RPUSH k 1");
  // It is not the first one, or not any more.
  queue.pass("2.1", "BLPOP k 0", c);
  queue.pass("1.1", "BLPOP k 0", b as number);
  expect(queue.news).toBeUndefined();
  queue.pass("1.1", "BLPOP k 0", a as number);
  expect(queue.news).toEqual({ changed: [], passed: ["1.1"] });
  expect(queue.take("2.1", "BLPOP k l 0", c)).toEqual(["k", "1"]);
  // It was only slow, and has its old place again.
  const d = queue.take("2.1", "BLPOP l 0") as number;
  expect(queue.take("1.1", "BLPOP l 0", b)).toBe(b);
  expect(queue.turns).toEqual([`l: 1.1 ${b}, 0`]);
  // Another start of the same member: the clients of the one before are gone.
  const e = queue.take("1.2", "BLPOP x 0") as number;
  expect(queue.news?.passed).toEqual(["1.1"]);
  queue.world.run("RPUSH l 2");
  expect(queue.take("2.1", "BLPOP l 0", d)).toEqual(["l", "2"]);
  queue.leave("1.2", "BLPOP x 0", e);
  expect(queue.turns).toEqual(["x: nobody, 0"]);
  expect(queue.collections).toBe(1);
});

it("gives new entries of a stream to the consumers of a group in turn", () => {
  const queue = new Queue();
  const read = (consumer: string): string => `XREADGROUP GROUP g ${consumer} BLOCK 0 STREAMS s >`;
  expect(queue.take("1.1", read("a"))).toMatch("NOGROUP");
  queue.world.run("XGROUP CREATE s g $ MKSTREAM");
  const a = queue.take("1.1", read("a")) as number;
  expect(queue.world.run("XINFO CONSUMERS s g")).toHaveLength(1);
  queue.world.run("XADD s 1-1 f v");
  const b = queue.take("2.1", read("b")) as number;
  expect(queue.turns).toEqual([`s: 1.1 ${a}, 1`]);
  expect(queue.take("1.1", read("a"), a)).toEqual(["s", [["1-1", ["f", "v"]]]]);
  expect(queue.turns).toEqual([`s: 2.1 ${b}, 0`]);
  queue.world.run("XGROUP DESTROY s g");
  expect(queue.take("2.1", read("b"), b)).toMatch("NOGROUP No such key");
  const other = utf8("s");
  expect(queue.news?.changed).toEqual([
    {
      databaseIndex: 0,
      key: other,
      purpose: "stream g",
      first: undefined,
      readyCount: 0,
      available: 0,
    },
  ]);
});
