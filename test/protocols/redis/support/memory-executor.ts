// An executor without a member: one store in memory, and a log that commits in a later
// tick of the event loop.

import { setImmediate } from "node:timers/promises";
import type { Caller } from "../../../../src/base/index.ts";
import { realClock } from "../../../../src/node/real-clock.ts";
import type { WaitQueueChanges } from "../../../../src/protocols/redis/commands/blocking/wait-queues.ts";
import { type Command, isWrite } from "../../../../src/protocols/redis/commands/command.ts";
import type {
  KeyEvent,
  PlacedMessage,
} from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import { usageOf } from "../../../../src/protocols/redis/commands/keys/memory-usage.ts";
import type {
  ChangeFeed,
  Changes,
  CommandRunner,
  DataCommand,
  Executor,
  KeyspaceInfo,
  Lookups,
  Message,
  OnExecuted,
  TransactionRunner,
  WaitPosition,
  WaitQueueLog,
  WatchedKey,
} from "../../../../src/protocols/redis/executor/contract.ts";
import { Pause } from "../../../../src/protocols/redis/executor/pause.ts";
import { noSubscribers } from "../../../../src/protocols/redis/executor/query-answers.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import {
  expiringKeys,
  type ExpiringKeys,
  KeySpace,
  notPlain,
} from "../../../../src/state/keyspace/index.ts";
import type { RedisPlace, RedisTransaction } from "../../../../src/wire/index.ts";
import { CommandWorld } from "./command-world.ts";
import { newestFeatureLevel } from "../../../../src/base/index.ts";

export class MemoryExecutor
  implements Executor, CommandRunner, TransactionRunner, ChangeFeed, KeyspaceInfo, WaitQueueLog
{
  readonly commands: CommandRunner = this;
  readonly transactions: TransactionRunner = this;
  readonly changes: ChangeFeed = this;
  readonly keyspace: KeyspaceInfo = this;
  readonly waitQueues: WaitQueueLog = this;
  readonly scriptQueries = { subscribers: noSubscribers };
  readonly lookups: Lookups = { hits: 0, misses: 0 };
  readonly world = new CommandWorld();
  readonly memberStart = "1.1";
  /** The world has those about streams. */
  readonly options = Object.assign(this.world, { followersMin: 0, elementsAtOnceMax: 0 });
  readonly pause = new Pause(realClock, async ({ name, args }) => [
    this.world.execute(0, name, args),
  ]);
  /** How many commands were executed together, time after time. */
  readonly batches: number[] = [];
  readonly #listeners = new Set<(changes: Changes) => void>();
  /** By database and key, the last change. */
  readonly #changes = new Map<string, number>();
  #changeCount = 0;

  /** Whether GET is answered at once, as by a member that leads. */
  readsAtOnce = false;

  /** Whether each read takes the whole time that it is given. */
  hasSlowReads = false;

  replyAtOnce({ databaseIndex, name, args: [key] }: DataCommand): Reply | undefined {
    if (!this.readsAtOnce || name !== "get") {
      return undefined;
    }
    const database = new KeySpace(this.world.store).database(databaseIndex);
    const text = database.plainString(key as Uint8Array);
    return text === notPlain ? undefined : (text ?? null);
  }

  run(
    _caller: Caller,
    batch: readonly DataCommand[],
    onExecuted?: OnExecuted,
    readsMsMax = Number.POSITIVE_INFINITY,
  ): readonly Reply[] | Promise<readonly Reply[]> {
    this.batches.push(batch.length);
    if (batch.some(({ name, args }) => isWrite(loggedCommands.get(name) as Command, args))) {
      return setImmediate().then(() => this.#execute(batch, onExecuted));
    }
    const isShort = this.hasSlowReads && readsMsMax < Number.POSITIVE_INFINITY;
    return this.#execute(isShort ? batch.slice(0, 1) : batch, onExecuted);
  }

  async exec(
    _caller: Caller,
    batch: readonly DataCommand[],
    watched: readonly WatchedKey[],
    onExecuted?: OnExecuted,
    messages: readonly Message[] = [],
  ): Promise<readonly Reply[] | undefined> {
    await setImmediate();
    const isSame = ({ databaseIndex, key, revision }: WatchedKey): boolean =>
      this.#revisionOf(databaseIndex, key) === revision;
    return watched.every(isSame) ? this.#execute(batch, onExecuted, messages) : undefined;
  }

  async watch(
    _caller: Caller,
    databaseIndex: number,
    keys: readonly Uint8Array[],
  ): Promise<readonly WatchedKey[]> {
    return keys.map((key) => {
      return { databaseIndex, key, revision: this.#revisionOf(databaseIndex, key), spaceMark: 0 };
    });
  }

  async usage(
    _caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    samples: number,
  ): Promise<number | null> {
    return usageOf(
      new KeySpace(this.world.store).database(databaseIndex),
      key,
      samples,
      newestFeatureLevel,
    );
  }

  async expiringKeys(): Promise<ReadonlyMap<number, ExpiringKeys>> {
    return expiringKeys(new KeySpace(this.world.store), this.world.nowMs);
  }

  leave(places: readonly WaitPosition[]): void {
    const left = places.map((place) => ({ ...place, member: this.memberStart }));
    this.#tellLines({ left });
  }

  skip(place: RedisPlace): void {
    this.#tellLines({ passed: [place] });
  }

  #tellLines(request: Partial<RedisTransaction>): void {
    void setImmediate().then(() => {
      this.#tell({
        events: [],
        messages: [],
        queueChanges: this.world.takeTurns(request).queueChanges,
      });
    });
  }

  subscribe(listener: (changes: Changes) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #execute(
    batch: readonly DataCommand[],
    onExecuted?: OnExecuted,
    given: readonly Message[] = [],
  ): readonly Reply[] {
    const messages: PlacedMessage[] = [...given];
    const events: KeyEvent[] = [];
    const eventEnds: number[] = [];
    let queueChanges: WaitQueueChanges | undefined;
    const called: Changes["called"][] = [];
    const replies = batch.map((command, at) => {
      const { databaseIndex, name, args, ticket } = command;
      this.world.events = [];
      this.world.messages = [];
      let reply: Reply;
      if (ticket === undefined) {
        reply = this.world.execute(databaseIndex, name, args);
      } else {
        const waiters = [{ commandIndex: 0, member: this.memberStart, ticket }];
        const taken = this.world.takeTurns({ commands: [command], waiters });
        reply = taken.replies[0] as Reply;
        queueChanges = taken.queueChanges;
      }
      for (const message of this.world.messages) {
        messages.push({ ...message, eventCount: events.length + (message.eventCount ?? 0) });
      }
      events.push(...this.world.events);
      eventEnds.push(events.length);
      this.world.called?.reads.end(at);
      called.push(this.world.called);
      return reply;
    });
    for (const { databaseIndex, key } of events) {
      this.#changes.set(nameOf(databaseIndex, key), ++this.#changeCount);
    }
    const changes = { events, messages, eventEnds, queueChanges };
    this.#tell(changes);
    batch.forEach((_, at) => onExecuted?.(at, changes, at, called[at]));
    return replies;
  }

  #revisionOf(databaseIndex: number, key: Uint8Array): number {
    return this.#changes.get(nameOf(databaseIndex, key)) ?? 0;
  }

  #tell(changes: Changes): void {
    for (const listener of this.#listeners) {
      listener(changes);
    }
  }
}

function nameOf(databaseIndex: number, key: Uint8Array): string {
  return `${databaseIndex} ${Buffer.from(key).toString("latin1")}`;
}
