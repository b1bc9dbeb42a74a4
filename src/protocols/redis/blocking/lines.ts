// The clients of this member that wait, by key. For each key there is a line for every purpose; the
// line goes on over other members (blocking/waiting-lines.ts).

import { PassingMap, PassingSet } from "../../../base/index.ts";
import { NameMap } from "../name-map.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Wait } from "../commands/command.ts";
import { type Line, type LineState, purposeOf } from "../commands/blocking/waiting-lines.ts";

interface Waiting {
  readonly wait: Wait;
  readonly ticket: number;
  readonly isBlocked: boolean;
  readonly isTrying: boolean;
}

export class LocalLine<Waiter extends Waiting> {
  /** Of its database and key. */
  readonly name: string;
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** Undefined for the line of a single client that shares with nobody. */
  readonly purpose: string | undefined;
  readonly waiters = new PassingSet<Waiter>();
  /** So many clients may find something in the key if they try. */
  turns = 0;
  /** Elements in the key, when the log last told of the line. */
  available = 0;
  /** Whose turn it is, of the clients of all members; undefined while that is not known. */
  first: LineState["first"];
  nextTicket: LineState["nextTicket"];
  /** The first client is another member's, and it is watched whether it takes what is there. */
  isWatched = false;
  /**
   * Those that claim pending entries, by the idle time that they ask for. Each try is a write,
   * so only the first of each set tries. The next one does when the first has left.
   */
  #claimers: Map<number | undefined, Set<Waiter>> | undefined;

  constructor(name: string, databaseIndex: number, key: Uint8Array, purpose: string | undefined) {
    this.name = name;
    this.databaseIndex = databaseIndex;
    this.key = key;
    this.purpose = purpose;
  }

  add(waiter: Waiter): void {
    this.waiters.add(waiter);
    const { idleMsMin } = waiter.wait;
    if (idleMsMin !== undefined) {
      this.#claimers ??= new Map();
      this.#claimers.set(
        idleMsMin,
        (this.#claimers.get(idleMsMin) ?? new Set<Waiter>()).add(waiter),
      );
    }
  }

  delete(waiter: Waiter): void {
    this.waiters.delete(waiter);
    const alike = this.#claimers?.get(waiter.wait.idleMsMin);
    if (alike?.delete(waiter) === true && alike.size === 0) {
      this.#claimers?.delete(waiter.wait.idleMsMin);
    }
  }

  firstClaimers(): Waiter[] {
    return Array.from(this.#claimers?.values() ?? [], ([first]) => first as Waiter);
  }

  firstClaimerLike({ wait }: Waiter): Waiter | undefined {
    return this.#claimers?.get(wait.idleMsMin)?.values().next().value;
  }

  /** The one that came first to this member. */
  get foremost(): Waiter | undefined {
    const [foremost] = this.waiters;
    return foremost;
  }

  /** The first `count` that came, or fewer if they take all that is available. */
  foremostOf(count: number): readonly Waiter[] {
    const some: Waiter[] = [];
    let left = this.available;
    for (const waiter of this.waiters) {
      if (some.length === count || left <= 0) {
        break;
      }
      some.push(waiter);
      left -= waiter.wait.wanted ?? 1;
    }
    return some;
  }

  /**
   * The first that have no try under way, enough to take so many elements. None behind a client of
   * another member, whose element it would get.
   */
  restingFor(elementCount: number): readonly Waiter[] {
    const some: Waiter[] = [];
    const { nextTicket = Number.POSITIVE_INFINITY } = this;
    let left = elementCount;
    for (const waiter of this.waiters) {
      // Behind one in its first try there are only others like it, as a rule.
      if (left <= 0 || !waiter.isBlocked || waiter.ticket > nextTicket) {
        break;
      }
      if (!waiter.isTrying) {
        some.push(waiter);
        left -= waiter.wait.wanted ?? 1;
      }
    }
    return some;
  }
}

function nameOf(databaseIndex: number, key: Uint8Array): string {
  return `${databaseIndex} ${latin1(key)}`;
}

export class Lines<Waiter extends Waiting> {
  /** By database and key, then by purpose, or by the client that shares with nobody. */
  readonly #lines = new NameMap<PassingMap<string | Waiter, LocalLine<Waiter>>>();

  get keyCount(): number {
    return this.#lines.size;
  }

  join(waiter: Waiter, databaseIndex: number, key: Uint8Array): LocalLine<Waiter> {
    const name = nameOf(databaseIndex, key);
    const ofKey = this.#lines.get(name) ?? new PassingMap<string | Waiter, LocalLine<Waiter>>();
    this.#lines.set(name, ofKey);
    const purpose = purposeOf(waiter.wait);
    const line =
      ofKey.get(purpose ?? waiter) ?? new LocalLine<Waiter>(name, databaseIndex, key, purpose);
    ofKey.set(purpose ?? waiter, line);
    line.add(waiter);
    return line;
  }

  leave(waiter: Waiter, line: LocalLine<Waiter>): void {
    line.delete(waiter);
    this.tidy(line, waiter);
  }

  /** Forgets a line that is of no use any more. `last` is the client that was in it. */
  tidy({ name, purpose, waiters, isWatched }: LocalLine<Waiter>, last?: Waiter): void {
    const ofKey = this.#lines.get(name);
    const own = purpose ?? last;
    if (waiters.size > 0 || isWatched || ofKey === undefined || own === undefined) {
      return;
    }
    ofKey.delete(own);
    if (ofKey.size === 0) {
      this.#lines.delete(name);
    }
  }

  find({ databaseIndex, key, purpose }: Line): LocalLine<Waiter> | undefined {
    return this.#lines.get(nameOf(databaseIndex, key))?.get(purpose);
  }

  /** Of one key. */
  of(databaseIndex: number, key: Uint8Array): Iterable<LocalLine<Waiter>> {
    return this.#lines.get(nameOf(databaseIndex, key))?.values() ?? [];
  }

  *all(): Iterable<LocalLine<Waiter>> {
    for (const ofKey of this.#lines.values()) {
      yield* ofKey.values();
    }
  }
}
