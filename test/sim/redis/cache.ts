// Clients of a cache: they write more than its limit takes, read it, and publish messages, while an
// operator changes the limit. Each member has a subscriber (subscriber.ts).
//
// A volatile policy evicts no key without a deadline. A healed cluster takes writes, and all its
// members know the last limit and stay below it.

import { fromUtf8, newestFeatureLevel, SeededRng, system, utf8 } from "../../../src/base/index.ts";
import type { Changes, Message } from "../../../src/protocols/redis/executor/contract.ts";
import { type EvictionPolicy, evictionPolicies } from "../../../src/state/keyspace/index.ts";
import type { SimMember } from "../member.ts";
import { pick } from "../options.ts";
import { demand } from "../violation.ts";
import type { World } from "../world.ts";
import { untilAnswered } from "./client.ts";
import { commandsOf, type MemberFrontEnd, type SimulatedClient } from "./simulated-client.ts";
import { MessageOrder, Subscriber } from "./subscriber.ts";

const limitsBytes = [15_000, 30_000, 60_000];
const piece = ".".repeat(200);
/** Two pushes are too many for one record. */
const pushedPieces = 6;
const keysOfEachKind = 40;
/** Without a deadline. They are deleted so often that they stay far below the limit. */
const lastingKeys = 3;
/** No run lasts so long. */
const lifeSecondsMin = 90_000_000;
const full = { missed: /^OOM / };
/** In this time a healed cluster has evicted what a lowered limit asks for. */
const evictedWithinMs = 30_000;

export class Cache {
  readonly #world: World;
  readonly #policy: EvictionPolicy;
  readonly #order = new MessageOrder();
  readonly #subscribers = new WeakMap<MemberFrontEnd, Subscriber>();
  #isLimited = false;

  constructor(world: World) {
    this.#world = world;
    this.#policy = pick(new SeededRng(world.options.seed, 26), evictionPolicies.slice(1));
  }

  async play(client: SimulatedClient): Promise<void> {
    const { rng } = client;
    const turn = rng.below(100);
    const key = `${pick(rng, ["text", "list"])}${rng.below(keysOfEachKind)}`;
    const lasting = `lasting${rng.below(lastingKeys)}`;
    if (!this.#isLimited || turn < 2) {
      await this.#limit(client, pick(rng, limitsBytes));
    } else if (turn < 40) {
      await this.#write(client, key);
    } else if (turn < 50) {
      const line = rng.below(3) === 0 ? `DEL ${lasting}` : `APPEND ${lasting} ${piece}`;
      await client.send(0, line.split(" ") as [string, ...string[]], full).done;
    } else if (turn < 65) {
      await Promise.all(Array.from({ length: 1 + rng.below(3) }, () => this.#publish(client)));
    } else {
      await this.#read(client, rng.below(8) === 0 ? lasting : key);
    }
  }

  #subscriberAt(frontEnd: MemberFrontEnd): Subscriber {
    const known = this.#subscribers.get(frontEnd);
    if (known !== undefined) {
      return known;
    }
    const subscriber = new Subscriber(this.#order);
    this.#subscribers.set(frontEnd, subscriber);
    frontEnd.data.changes.subscribe((changes) =>
      this.#guard(() => {
        subscriber.hear(changes);
        this.#judgeEvictions(changes);
      }),
    );
    return subscriber;
  }

  /** A member would take what its listeners throw for a fault of its own. */
  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#world.fail(error);
    }
  }

  #judgeEvictions({ events }: Changes): void {
    for (const { key } of events.filter(({ event }) => event === "evicted")) {
      const name = fromUtf8(key);
      demand(
        this.#policy.startsWith("allkeys") || !name.startsWith("lasting"),
        () => `${this.#policy} has evicted ${name}, which has no deadline`,
      );
      this.#world.marks.hit("redis key evicted");
    }
  }

  /** Resolves with whether it was acknowledged. */
  async #limit(client: SimulatedClient, maxBytes: number): Promise<boolean> {
    const settings = { maxBytes, evictionPolicy: this.#policy };
    const { call, done } = client.ask([`maxmemory ${maxBytes}`], async ({ node }) => {
      const { kind } = await node.dataQuota.changeSettings(system, settings);
      return [kind];
    });
    await done;
    const isSet = call.replies?.[0] === "dataSettings";
    this.#isLimited ||= isSet;
    return isSet;
  }

  /** With a deadline, and sometimes with a message in the same transaction. */
  async #write(client: SimulatedClient, key: string): Promise<void> {
    const { rng } = client;
    const lines = [
      key.startsWith("list")
        ? `RPUSH ${key}${` ${piece}`.repeat(pushedPieces)}`
        : `APPEND ${key} ${piece}`,
      `EXPIRE ${key} ${lifeSecondsMin + rng.below(1_000)}`,
    ];
    const text = rng.below(3) === 0 ? this.#nextText() : undefined;
    const messages = text === undefined ? [] : [messageOf(text)];
    const { call, done } = client.ask(
      lines,
      (frontEnd) =>
        this.#heardAt(frontEnd, text, () =>
          frontEnd.data.transactions.exec(system, commandsOf(0, lines), [], undefined, messages),
        ),
      full,
    );
    if (text !== undefined) {
      this.#order.calls.set(text, call);
    }
    await done;
    this.#world.marks.count("redis cache written", call.isAnswered ? 1 : 0);
  }

  #publish(client: SimulatedClient): Promise<void> {
    const text = this.#nextText();
    const { call, done } = client.ask([`PUBLISH ${text}`], async (frontEnd) => {
      const { channel, text: bytes } = messageOf(text);
      const command = { databaseIndex: 0, name: "publish", args: [channel, bytes] };
      await this.#heardAt(frontEnd, text, async () =>
        frontEnd.data.commands.run(system, [command]),
      );
      return [];
    });
    this.#order.calls.set(text, call);
    return done;
  }

  #nextText(): string {
    return `message ${this.#order.calls.size}`;
  }

  /** Subscribers of the same member have a message before it is acknowledged. */
  async #heardAt<T>(
    frontEnd: MemberFrontEnd,
    text: string | undefined,
    send: () => Promise<T>,
  ): Promise<T> {
    const subscriber = this.#subscriberAt(frontEnd);
    const { gaps } = subscriber;
    const result = await send();
    if (text !== undefined && gaps === subscriber.gaps) {
      demand(subscriber.hasHeard(text), () => `${text} was acknowledged, and not heard`);
      this.#world.marks.hit("redis message heard");
    }
    return result;
  }

  /** The length of a key tells how often it was written. */
  #read(client: SimulatedClient, key: string): Promise<void> {
    const isList = key.startsWith("list");
    const lines = [`${isList ? "LLEN" : "STRLEN"} ${key}`];
    return client.ask(lines, async (frontEnd) => {
      const subscriber = this.#subscriberAt(frontEnd);
      let judge: ((writes: number) => boolean) | undefined;
      const replies = await frontEnd.data.commands.run(system, commandsOf(0, lines), () => {
        judge = subscriber.beginRead(key);
      });
      const writes = Number(replies[0]) / (isList ? pushedPieces : piece.length);
      demand(judge !== undefined, "a read has not told when it was executed");
      this.#world.marks.count("redis read compared with events", judge(writes) ? 1 : 0);
      return replies;
    }).done;
  }

  /** Once nobody does anything more. `healed` are up and connected, and a quorum. */
  async settle(client: SimulatedClient, healed: readonly SimMember[]): Promise<void> {
    // If no leader has ever heard all members, a quorum does not know what the others can do.
    if (healed.every(({ featureLevel }) => featureLevel < newestFeatureLevel)) {
      return;
    }
    const limitBytes = pick(client.rng, limitsBytes);
    for (let tries = 0; !(await this.#limit(client, limitBytes)); tries++) {
      demand(tries < 1000, "the limit cannot be set");
      await client.pause(100);
    }
    const isAbove = ({ node, isRemoved }: SimMember): boolean =>
      node !== undefined &&
      !isRemoved &&
      (node.dataQuota.limits.bytesMax !== limitBytes ||
        node.dataQuota.sizeInUseBytes >= limitBytes);
    for (const untilMs = client.nowMs + evictedWithinMs; healed.some(isAbove);) {
      demand(client.nowMs < untilMs, () => `${healed.find(isAbove)?.name} does not keep the limit`);
      await client.pause(100);
    }
    // More than the limit takes.
    for (let bytes = 0; bytes < limitBytes; bytes += 4 * piece.length) {
      await untilAnswered(client, 0, `SET last${bytes} ${piece.repeat(4)} EX ${lifeSecondsMin}`);
    }
  }

  check(): void {
    this.#order.check();
  }
}

function messageOf(text: string): Message {
  return { channel: utf8("news"), text: utf8(text), isSharded: false };
}
