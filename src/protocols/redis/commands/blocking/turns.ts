// Commands of clients that wait when nothing is there: what a try does in the log. It takes only
// what it is the client's turn for (waiting-lines.ts).

import { release03Level } from "../../../../base/index.ts";
import type { KeySpace } from "../../../../state/keyspace/index.ts";
import type { RedisCommand, RedisTransaction, RedisWaiter } from "../../../../wire/index.ts";
import { ErrorReply, NullArray, nullArray, type Reply } from "../../resp/reply.ts";
import { latin1 } from "../arguments/arguments.ts";
import type { Wait } from "../command.ts";
import { type Execution, wrongType } from "../execution.ts";
import { groupOf } from "../streams/access.ts";
import { noGroupToRead } from "../streams/read.ts";
import { untilIdleMs } from "../streams/redelivery.ts";
import { groupNameOf, type Line, type LineNews, purposeOf, WaitingLines } from "./waiting-lines.ts";

/**
 * With the ticket by which the client waits on; 0 when it has its answer. After `retryMs` there may
 * be something for it although nothing has changed.
 */
export type TurnReply =
  | readonly [answer: Reply, ticket: number]
  | readonly [answer: Reply, ticket: number, retryMs: number];

export function isNothing(reply: Reply): boolean {
  return reply === null || reply instanceof NullArray;
}

/** One for each key, also where a command names a key twice; none for who stands in no line. */
export function linesOf(databaseIndex: number, wait: Wait): readonly Line[] {
  const purpose = purposeOf(wait);
  if (purpose === undefined) {
    return [];
  }
  const { keys } = wait;
  const distinct =
    keys.length === 1 ? keys : [...new Map(keys.map((key) => [latin1(key), key])).values()];
  return distinct.map((key) => ({ databaseIndex, key, purpose }));
}

/** What a try has popped for a client of `member`. */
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
export class Turns {
  readonly popped: Popped[] = [];
  readonly #execution: Execution;
  readonly #lines: WaitingLines;
  readonly #commands: readonly RedisCommand[];
  /** By the places of their commands. */
  readonly #waiters: ReadonlyMap<number, RedisWaiter>;

  private constructor(
    request: RedisTransaction,
    keySpace: KeySpace,
    execution: Execution,
    first: number,
  ) {
    this.#execution = execution;
    this.#lines = new WaitingLines(keySpace);
    this.#commands = request.commands;
    this.#waiters = new Map(request.waiters.map((waiter) => [waiter.commandIndex, waiter]));
    if (first > 0) {
      return;
    }
    for (const place of request.left) {
      this.#lines.leave(place.member, place.ticket, [place]);
    }
    for (const place of request.passed) {
      this.#lines.pass(place);
    }
  }

  /**
   * Undefined for a transaction that does not concern clients that wait. The commands before
   * `first` were executed already.
   */
  static of(
    request: RedisTransaction,
    keySpace: KeySpace,
    execution: Execution,
    first = 0,
  ): Turns | undefined {
    const { waiters, left, passed } = request;
    return waiters.length === 0 && left.length === 0 && passed.length === 0
      ? undefined
      : new Turns(request, keySpace, execution, first);
  }

  /** To be asked in the end. */
  news(): LineNews | undefined {
    return this.#lines.news();
  }

  /** Executes the command at a place if its client may wait; undefined when it does not. */
  take(at: number): TurnReply | undefined {
    const waiter = this.#waiters.get(at);
    return waiter && this.#take(this.#commands[at] as RedisCommand, waiter);
  }

  #take(command: RedisCommand, { member, ticket }: RedisWaiter): TurnReply {
    const { databaseIndex, name, args } = command;
    try {
      const definition = this.#execution.commandOf(name);
      const wait = definition?.waits?.(args);
      const own = wait === undefined ? [] : linesOf(databaseIndex, wait);
      if (wait === undefined || own.length === 0) {
        return [this.#execution.run(databaseIndex, name, args), 0];
      }
      const run = (some: readonly Line[]): Reply =>
        this.#execution.run(databaseIndex, name, wait.argsFor(some.map(({ key }) => key)));
      const { wanted = 1, idleMsMin } = wait;
      // Members of release 0.2 could not put anything back, nor count what is read for that.
      const mayGoBack =
        definition?.putBack !== undefined && this.#execution.work.featureLevel >= release03Level;
      const attempt: Try = {
        lines: this.#lines,
        own,
        ticket,
        wanted,
        run: mayGoBack ? (some) => this.#notePop(member, command, some, run) : run,
      };
      const answer = wait.type === "stream" ? read(attempt) : pop(attempt);
      if (isNothing(answer)) {
        const waiting = [nullArray, this.#lines.join(member, ticket, own)] as const;
        return idleMsMin === undefined ? waiting : [...waiting, this.#retryMs(own, idleMsMin)];
      }
      if (ticket !== 0) {
        this.#lines.leave(member, ticket, own);
      }
      return [answer, 0];
    } catch (error) {
      if (error instanceof ErrorReply) {
        return [error, 0];
      }
      throw error;
    }
  }

  #notePop(member: string, command: RedisCommand, lines: readonly Line[], run: Try["run"]): Reply {
    const { keySpace } = this.#execution;
    const { databaseIndex, key } = lines[0] as Line;
    const deadlineMs = keySpace.database(databaseIndex).deadlineOf(key);
    const reply = run(lines);
    if (Array.isArray(reply)) {
      const discardCount = keySpace.discarded?.length ?? 0;
      this.popped.push({ member, command, reply, key, deadlineMs, discardCount });
    }
    return reply;
  }

  #retryMs(lines: readonly Line[], idleMsMin: number): number {
    const { keySpace, nowMs } = this.#execution;
    return lines.reduce((retryMs, line) => {
      const group = groupOf(keySpace.database(line.databaseIndex), line.key, groupNameOf(line));
      return Math.min(retryMs, untilIdleMs(group, idleMsMin, nowMs));
    }, Number.POSITIVE_INFINITY);
  }
}

interface Try {
  readonly lines: WaitingLines;
  /** Of the client, in the order of its keys. */
  readonly own: readonly Line[];
  /** 0 for the first try. */
  readonly ticket: number;
  /** How many elements the command takes at most. */
  readonly wanted: number;
  /** Executes the command on the keys of some lines. */
  readonly run: (some: readonly Line[]) => Reply;
}

/** From the first key that has something. */
function pop({ lines, own, ticket, wanted, run }: Try): Reply {
  for (const line of own) {
    const content = lines.contentOf(line);
    if (typeof content === "number") {
      if (content > 0 && lines.isTurnOf(ticket, line, content, wanted)) {
        return run([line]);
      }
    } else if (ticket === 0) {
      // For who waits already, a key of another type is as good as none.
      return wrongType;
    }
  }
  return null;
}

/** From all streams. Where there is nothing yet, a group learns of its consumer. */
function read({ lines, own, ticket, wanted, run }: Try): Reply {
  const contents = own.map((line) => lines.contentOf(line));
  const gone = ticket === 0 ? -1 : contents.findIndex((content) => typeof content !== "number");
  if (gone >= 0) {
    const line = own[gone] as Line;
    return contents[gone] === "otherType" ? wrongType : noGroupToRead(line.key, groupNameOf(line));
  }
  const open = own.filter((line, at) => {
    const content = contents[at];
    return (
      typeof content !== "number" || content === 0 || lines.isTurnOf(ticket, line, content, wanted)
    );
  });
  return open.length === 0 ? null : run(open);
}
