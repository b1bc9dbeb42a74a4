// Puts back elements that were popped for a client that had disconnected or timed out, so that
// another one gets them. The member does so as `system`, since the client may have lost its
// permissions. A moved element stays where it is: others may have seen it there.
//
// Nothing goes back into a key that was discarded since the pop (keyspace/reservations.ts). Almost
// every pop is received, so it leaves no trace in the data. Instead the member follows all discards
// in log order, and covers those it has not applied yet by a reservation: it reserves the key, and
// if it has seen no discard up to that entry, proposes the element with the reservation. Every
// member then decides alike whether that still holds.

import { system, utf8 } from "../../../base/index.ts";
import { anyHash, discardOf, hashOf } from "../../../state/keyspace/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Popped } from "../commands/blocking/attempts.ts";
import { loggedCommands } from "../commands/index.ts";
import { errorReplyOf } from "../errors.ts";
import type { Changes, CommandRunner, DataCommand, WaitQueueLog } from "../executor/contract.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

/** The name of a command that adds an element, and its arguments behind the key. */
type Addition = readonly Uint8Array[];

/** Reserved at a time. All members together stay below the bound on reservations. */
const keysMax = 32;

const text = (value: number | string): Uint8Array => utf8(String(value));

/** One for each element, the outermost first: together they may be too large for a request. */
function additionsOf({ command: { name, args }, reply }: Popped): readonly Addition[] {
  const [, ...popped] = reply as readonly Reply[];
  return loggedCommands.get(name)?.putBack?.(args, popped) ?? [];
}

function isDiscarded({ command, key }: Popped, discarded: Pick<Set<number>, "has">): boolean {
  return [hashOf(key), anyHash].some((hash) =>
    discarded.has(discardOf(command.databaseIndex, hash)),
  );
}

function keyNameOf({ command, key }: Popped): string {
  return `${command.databaseIndex} ${latin1(key)}`;
}

function commandOn({ command, key }: Popped, name: string, ...rest: Addition): DataCommand {
  return { databaseIndex: command.databaseIndex, name, args: [key, ...rest], isReturn: true };
}

/** The elements of one pop that are to be put back. */
interface Return {
  readonly pop: Popped;
  additions: readonly Addition[];
}

export class ReturnedElements {
  readonly #commands: Pick<CommandRunner, "run">;
  readonly #log: Pick<WaitQueueLog, "memberStart">;
  /** Pops whose keys were not discarded since, by their replies, until these are settled. */
  readonly #undecided = new Map<Reply, Popped>();
  /** The pops to be put back, in order, while their keys are not discarded. */
  readonly #returns = new Set<Return>();
  #isSending = false;

  constructor(commands: Pick<CommandRunner, "run">, log: Pick<WaitQueueLog, "memberStart">) {
    this.#commands = commands;
    this.#log = log;
  }

  /** Called for every entry of the log. With `isLate` its clients have timed out. */
  onChanges({ popped = [], discarded = [] }: Changes, isLate: boolean): void {
    if (discarded.length > 0 && this.#undecided.size + this.#returns.size > 0) {
      this.#forget(new Set(discarded));
    }
    let lastIndexes: ReadonlyMap<number, number> | undefined;
    for (const pop of popped) {
      if (pop.member !== this.#log.memberStart) {
        continue;
      }
      if (pop.discardCount < discarded.length) {
        const indexes = (lastIndexes ??= new Map(discarded.map((discard, at) => [discard, at])));
        if (isDiscarded(pop, { has: (each) => (indexes.get(each) ?? -1) >= pop.discardCount })) {
          continue;
        }
      }
      this.#undecided.set(pop.reply, pop);
      if (isLate) {
        this.settle(pop.reply, false);
      }
    }
  }

  /** Call it with the reply to each attempt. */
  settle(reply: Reply, isReceived: boolean): void {
    const pop = this.#undecided.get(reply);
    this.#undecided.delete(reply);
    if (pop === undefined || isReceived) {
      return;
    }
    this.#returns.add({ pop, additions: additionsOf(pop) });
    if (!this.#isSending) {
      this.#isSending = true;
      void this.#sendAll();
    }
  }

  #forget(discarded: ReadonlySet<number>): void {
    for (const pop of this.#undecided.values()) {
      if (isDiscarded(pop, discarded)) {
        this.#undecided.delete(pop.reply);
      }
    }
    for (const each of this.#returns) {
      if (isDiscarded(each.pop, discarded)) {
        this.#returns.delete(each);
      }
    }
  }

  async #sendAll(): Promise<void> {
    while (this.#returns.size > 0) {
      const keys = new Map<string, Popped>();
      for (const { pop } of this.#returns) {
        if (keys.set(keyNameOf(pop), pop).size === keysMax) {
          break;
        }
      }
      try {
        await this.#send(keys);
      } catch (error) {
        errorReplyOf(error);
        // Not repeated: an element may not be there twice.
        this.#returnsTo(keys).forEach((each) => this.#returns.delete(each));
      }
    }
    this.#isSending = false;
  }

  #returnsTo(keys: ReadonlyMap<string, unknown>): Return[] {
    return [...this.#returns].filter(({ pop }) => keys.has(keyNameOf(pop)));
  }

  /** `keys` has a pop of each key, by `keyNameOf`. */
  async #send(keys: ReadonlyMap<string, Popped>): Promise<void> {
    const pops = [...keys.values()];
    const reserving = pops.map((pop) => commandOn(pop, "popreserve"));
    const ids = new Map<string, Uint8Array>();
    for (const [at, id] of (await this.#commands.run(system, reserving)).entries()) {
      if (id instanceof ErrorReply) {
        throw id;
      }
      ids.set(keyNameOf(pops[at] as Popped), text(id as number));
    }
    const idOf = (pop: Popped): Uint8Array => ids.get(keyNameOf(pop)) as Uint8Array;
    const returns = this.#returnsTo(keys);
    const puttingBack = returns.flatMap(({ pop, additions }) =>
      additions.map((each) =>
        commandOn(pop, "popreturn", idOf(pop), text(pop.deadlineMs), ...each),
      ),
    );
    // The last one first, which restores the order of a list.
    const replies = await this.#commands.run(system, [
      ...puttingBack.toReversed(),
      ...pops.map((pop) => commandOn(pop, "poprelease", idOf(pop))),
    ]);
    let at = puttingBack.length;
    for (const each of returns) {
      // A reservation may have ended for a discard before this pop, or for newer reservations.
      each.additions = each.additions.filter(() => replies[--at] === null);
      if (each.additions.length === 0) {
        this.#returns.delete(each);
      }
    }
  }
}
