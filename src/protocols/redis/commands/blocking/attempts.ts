// Executes a blocked client's attempt at its command, in the log. It takes elements only if enough
// remain for the clients ahead of it, and otherwise joins the wait queues (wait-queues.ts).

import { release03Level } from "../../../../base/index.ts";
import type { KeySpace } from "../../../../state/keyspace/index.ts";
import type { RedisCommand, RedisTransaction, RedisWaiter } from "../../../../wire/index.ts";
import { ErrorReply, NullArray, nullArray, type Reply } from "../../resp/reply.ts";
import { latin1 } from "../arguments/arguments.ts";
import type { Wait } from "../command.ts";
import { type Execution, wrongType } from "../execution/execution.ts";
import { groupOf } from "../streams/access.ts";
import { noGroupToRead } from "../streams/read.ts";
import { untilIdleMs } from "../streams/redelivery.ts";
import {
  groupNameOf,
  type QueueId,
  type WaitQueueChanges,
  purposeOf,
  WaitQueues,
} from "./wait-queues.ts";

/**
 * The ticket is the client's position in the wait queues; 0 when it has its answer. After `retryMs`
 * there may be something for it although nothing has changed.
 */
export type AttemptReply =
  | readonly [answer: Reply, ticket: number]
  | readonly [answer: Reply, ticket: number, retryMs: number];

export function isNothing(reply: Reply): boolean {
  return reply === null || reply instanceof NullArray;
}

/** One for each distinct key; none for a client that does not queue, as with XREAD. */
export function waitQueuesOf(databaseIndex: number, wait: Wait): readonly QueueId[] {
  const purpose = purposeOf(wait);
  if (purpose === undefined) {
    return [];
  }
  const { keys } = wait;
  const distinct =
    keys.length === 1 ? keys : [...new Map(keys.map((key) => [latin1(key), key])).values()];
  return distinct.map((key) => ({ databaseIndex, key, purpose }));
}

/** What an attempt has popped for a client of `member`. */
export interface Popped {
  readonly member: string;
  readonly command: RedisCommand;
  readonly reply: Reply;
  readonly key: Uint8Array;
  /** Of the key at that time; 0 for none. */
  readonly deadlineMs: number;
  /** How long `KeySpace.discarded` was then. */
  readonly discardCount: number;
}

/** Of one transaction. */
export class BlockingAttempts {
  readonly popped: Popped[] = [];
  readonly #execution: Execution;
  readonly #queues: WaitQueues;
  readonly #commands: readonly RedisCommand[];
  /** By the indexes of their commands. */
  readonly #waiters: ReadonlyMap<number, RedisWaiter>;

  private constructor(
    request: RedisTransaction,
    keySpace: KeySpace,
    execution: Execution,
    first: number,
  ) {
    this.#execution = execution;
    this.#queues = new WaitQueues(keySpace);
    this.#commands = request.commands;
    this.#waiters = new Map(request.waiters.map((waiter) => [waiter.commandIndex, waiter]));
    if (first > 0) {
      return;
    }
    for (const position of request.left) {
      this.#queues.leave(position.member, position.ticket, [position]);
    }
    for (const position of request.passed) {
      this.#queues.pass(position);
    }
  }

  /**
   * Undefined for a transaction that concerns no blocked client. The commands before `first` were
   * executed already.
   */
  static of(
    request: RedisTransaction,
    keySpace: KeySpace,
    execution: Execution,
    first = 0,
  ): BlockingAttempts | undefined {
    const { waiters, left, passed } = request;
    return waiters.length === 0 && left.length === 0 && passed.length === 0
      ? undefined
      : new BlockingAttempts(request, keySpace, execution, first);
  }

  /** To be called after the last command. */
  changes(): WaitQueueChanges | undefined {
    return this.#queues.changes();
  }

  /** Executes the command at that index if its client may block; otherwise undefined. */
  take(at: number): AttemptReply | undefined {
    const waiter = this.#waiters.get(at);
    return waiter && this.#take(this.#commands[at] as RedisCommand, waiter);
  }

  #take(command: RedisCommand, { member, ticket }: RedisWaiter): AttemptReply {
    const { databaseIndex, name, args } = command;
    try {
      const definition = this.#execution.commandOf(name);
      const wait = definition?.waits?.(args);
      const own = wait === undefined ? [] : waitQueuesOf(databaseIndex, wait);
      if (wait === undefined || own.length === 0) {
        return [this.#execution.run(databaseIndex, name, args), 0];
      }
      const run = (some: readonly QueueId[]): Reply =>
        this.#execution.run(databaseIndex, name, wait.argsFor(some.map(({ key }) => key)));
      const { wanted = 1, idleMsMin } = wait;
      // Members of release 0.2 could not put anything back, nor count what is read for that.
      const mayGoBack =
        definition?.putBack !== undefined && this.#execution.work.featureLevel >= release03Level;
      const attempt: Attempt = {
        queues: this.#queues,
        own,
        ticket,
        wanted,
        run: mayGoBack ? (some) => this.#notePop(member, command, some, run) : run,
      };
      const answer = wait.type === "stream" ? read(attempt) : pop(attempt);
      if (isNothing(answer)) {
        const waiting = [nullArray, this.#queues.join(member, ticket, own)] as const;
        return idleMsMin === undefined ? waiting : [...waiting, this.#retryMs(own, idleMsMin)];
      }
      if (ticket !== 0) {
        this.#queues.leave(member, ticket, own);
      }
      return [answer, 0];
    } catch (error) {
      if (error instanceof ErrorReply) {
        return [error, 0];
      }
      throw error;
    }
  }

  #notePop(
    member: string,
    command: RedisCommand,
    queues: readonly QueueId[],
    run: Attempt["run"],
  ): Reply {
    const { keySpace } = this.#execution;
    const { databaseIndex, key } = queues[0] as QueueId;
    const deadlineMs = keySpace.database(databaseIndex).deadlineOf(key);
    const reply = run(queues);
    if (Array.isArray(reply)) {
      const discardCount = keySpace.discarded?.length ?? 0;
      this.popped.push({ member, command, reply, key, deadlineMs, discardCount });
    }
    return reply;
  }

  #retryMs(queues: readonly QueueId[], idleMsMin: number): number {
    const { keySpace, nowMs } = this.#execution;
    return queues.reduce((retryMs, queue) => {
      const group = groupOf(keySpace.database(queue.databaseIndex), queue.key, groupNameOf(queue));
      return Math.min(retryMs, untilIdleMs(group, idleMsMin, nowMs));
    }, Number.POSITIVE_INFINITY);
  }
}

interface Attempt {
  readonly queues: WaitQueues;
  /** Of the client, in the order of its keys. */
  readonly own: readonly QueueId[];
  /** 0 for the first attempt. */
  readonly ticket: number;
  /** How many elements the command takes at most. */
  readonly wanted: number;
  /** Executes the command on the keys of some queues. */
  readonly run: (some: readonly QueueId[]) => Reply;
}

/** Pops from the first key that has an element for this client. */
function pop({ queues, own, ticket, wanted, run }: Attempt): Reply {
  for (const queue of own) {
    const content = queues.contentOf(queue);
    if (typeof content === "number") {
      if (content > 0 && queues.mayTake(ticket, queue, content, wanted)) {
        return run([queue]);
      }
    } else if (ticket === 0) {
      // A client that is blocked already treats a key of another type as missing.
      return wrongType;
    }
  }
  return null;
}

/**
 * Reads from all streams. One without new entries is read too, so that its group learns of the
 * consumer.
 */
function read({ queues, own, ticket, wanted, run }: Attempt): Reply {
  const contents = own.map((queue) => queues.contentOf(queue));
  const gone = ticket === 0 ? -1 : contents.findIndex((content) => typeof content !== "number");
  if (gone >= 0) {
    const queue = own[gone] as QueueId;
    return contents[gone] === "otherType"
      ? wrongType
      : noGroupToRead(queue.key, groupNameOf(queue));
  }
  const open = own.filter((queue, at) => {
    const content = contents[at];
    return (
      typeof content !== "number" || content === 0 || queues.mayTake(ticket, queue, content, wanted)
    );
  });
  return open.length === 0 ? null : run(open);
}
