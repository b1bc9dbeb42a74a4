// Runs commands on a data store in memory, without a server.

import { fromUtf8, newestFeatureLevel, utf8 } from "../../../../src/base/index.ts";
import { BlockingAttempts } from "../../../../src/protocols/redis/commands/blocking/attempts.ts";
import type { WaitQueueChanges } from "../../../../src/protocols/redis/commands/blocking/wait-queues.ts";
import { isWrite } from "../../../../src/protocols/redis/commands/command.ts";
import {
  Execution,
  type KeyEvent,
  type PlacedMessage,
} from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import type { CalledCommands } from "../../../../src/protocols/redis/commands/scripts/called-commands.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import {
  BigNumberReply,
  BooleanReply,
  DoubleReply,
  ErrorReply,
  NullArray,
  type Reply,
  VerbatimReply,
  VersionedReply,
} from "../../../../src/protocols/redis/resp/reply.ts";
import { Abort, KeySpace, moveClock } from "../../../../src/state/keyspace/index.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { RecordStore } from "../../../../src/state/records/index.ts";
import { BulkStrings } from "../../../../src/protocols/redis/resp/bulk-strings.ts";

export type Plain = string | number | bigint | null | Plain[];

/** A reply as tests compare it: text for bytes, "ERR ..." for errors, a flat list for maps. */
export function plain(reply: Reply): Plain {
  if (reply instanceof Uint8Array) {
    return fromUtf8(reply);
  }
  if (reply instanceof ErrorReply) {
    return reply.message;
  }
  if (reply instanceof VersionedReply) {
    return plain(reply.resp2);
  }
  if (reply instanceof DoubleReply || reply instanceof BooleanReply) {
    return Number(reply.value);
  }
  if (reply instanceof VerbatimReply || reply instanceof BigNumberReply) {
    return reply.text;
  }
  if (reply === null || reply instanceof NullArray) {
    return null;
  }
  if (reply instanceof BulkStrings && reply.shape === "scores") {
    const texts = reply.items.map(plain) as string[];
    return texts.map((text, at) => (at % 2 === 0 ? text : Number(text.replace("inf", "Infinity"))));
  }
  if (typeof reply === "object") {
    return ("items" in reply ? reply.items : reply).map(plain);
  }
  return typeof reply === "bigint" && Number.isSafeInteger(Number(reply)) ? Number(reply) : reply;
}

export class CommandWorld {
  readonly store: RecordStore = new RecordStore();
  /** The clock of the state. */
  nowMs = 1_700_000_000_000;
  /** Of the last command, without those for keys that it has made. */
  events: KeyEvent[] = [];
  created: Uint8Array[] = [];
  messages: PlacedMessage[] = [];
  /** What scripts have called. */
  called: CalledCommands | undefined;
  /** Whether the quota is reached, for scripts. */
  isFull = false;
  readonly receivers = [];
  readonly countedWords = 0;
  readonly answers = [];
  readonly mayQuery = false;
  streamNodeEntries = 0;
  streamNodeBytes = 0;
  lacksFollowers = false;
  /** For writes. */
  featureLevel: number = newestFeatureLevel;
  #seed = 1;
  /** While commands are executed together. */
  #shared: KeySpace | undefined;

  /** "SET key value", split at blanks; or the arguments one by one. */
  run(...line: readonly [string, ...(string | number | Uint8Array)[]]): Plain {
    return plain(this.reply(...line));
  }

  reply(...line: readonly [string, ...(string | number | Uint8Array)[]]): Reply {
    const words = line.length === 1 ? line[0].split(" ") : line;
    const args = words.map((arg) => (arg instanceof Uint8Array ? arg : utf8(String(arg))));
    return this.execute(0, fromUtf8(args.shift() as Uint8Array).toLowerCase(), args);
  }

  /** Moves the clock of the state. */
  pass(milliseconds: number): void {
    this.nowMs += milliseconds;
    this.store.transact((transaction) => moveClock(transaction, transaction, this.nowMs));
  }

  /** What `run` executes belongs to one transaction, as with MULTI and in a pipeline. */
  together<T>(run: () => T): T {
    return this.store.transact((transaction) => {
      this.#shared = new KeySpace(transaction, transaction);
      try {
        return run();
      } finally {
        this.#shared.flush();
        this.#shared = undefined;
      }
    });
  }

  /** What a transaction does for clients that wait. */
  takeTurns(request: Partial<RedisTransaction>): {
    replies: Reply[];
    queueChanges: WaitQueueChanges | undefined;
  } {
    return this.store.transact((transaction) => {
      const keySpace = new KeySpace(transaction, transaction);
      const execution = new Execution(keySpace, this.nowMs, this.#seed++, scriptRuntime, this);
      const turns = BlockingAttempts.of(RedisTransaction.create(request), keySpace, execution);
      const replies = (request.commands ?? []).map((_, at) => turns?.take(at) ?? null);
      const queueChanges = turns?.changes();
      keySpace.flush();
      this.events = execution.events;
      return { replies, queueChanges };
    });
  }

  execute(databaseIndex: number, name: string, args: readonly Uint8Array[]): Reply {
    if (this.#shared !== undefined) {
      return this.#executeOn(this.#shared, databaseIndex, name, args);
    }
    const command = loggedCommands.get(name);
    if (command === undefined || !isWrite(command, args)) {
      const keySpace = new KeySpace(this.store);
      const execution = new Execution(keySpace, this.nowMs, this.#seed++, scriptRuntime);
      const reply = execution.run(databaseIndex, name, args);
      this.called = execution.calledByScripts;
      return reply;
    }
    try {
      return this.together(() => this.execute(databaseIndex, name, args));
    } catch (error) {
      if (error instanceof Abort) {
        return error.reason as Reply;
      }
      throw error;
    }
  }

  #executeOn(
    keySpace: KeySpace,
    databaseIndex: number,
    name: string,
    args: readonly Uint8Array[],
  ): Reply {
    const { nowMs, featureLevel } = this;
    const limits = { featureLevel };
    const execution = new Execution(keySpace, nowMs, this.#seed++, scriptRuntime, this, limits);
    const reply = execution.run(databaseIndex, name, args);
    const isNew = ({ eventClass }: KeyEvent): boolean => eventClass === "n";
    this.called = execution.calledByScripts;
    this.events = execution.events.filter((event) => !isNew(event));
    this.messages = execution.messages;
    this.created = execution.events.filter(isNew).map(({ key }) => key);
    return reply;
  }
}
