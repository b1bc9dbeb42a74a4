// Sorts the replies for small sets of integers, as Redis' intset does. Redis does not promise that
// order, but applications rely on it for sets of ids. Here members are stored by hash.

import { compareBytes, copyOfPart } from "../../../../base/index.ts";
import type { SetMembers, TakePart } from "../../../../state/keyspace/index.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import { type Reply, SetReply } from "../../resp/reply.ts";
import { integerOf } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";

/** The default of Redis' `set-max-intset-entries`. */
export const integersMax = 512;
const minus = 0x2d;

export function isInteger(member: Uint8Array): boolean {
  return integerOf(member) !== undefined;
}

function byValue(a: Uint8Array, b: Uint8Array): number {
  const isNegative = a[0] === minus;
  const order = isNegative === (b[0] === minus) ? a.length - b.length || compareBytes(a, b) : 1;
  return isNegative ? -order : order;
}

/** Sorts them in place if they are few, and all are integers. */
export function inListedOrder({ work }: CommandContext, members: Uint8Array[]): Uint8Array[] {
  if (members.length > integersMax || !members.every(isInteger)) {
    return members;
  }
  work.read(members.length, 0);
  return members.sort(byValue);
}

/** All members in order; undefined for any other set, of which few members are read. */
export function integersOf(context: CommandContext, set: SetMembers): Uint8Array[] | undefined {
  if (set.size > integersMax) {
    return undefined;
  }
  const members: Uint8Array[] = [];
  for (const member of set.walk()) {
    if (!isInteger(member)) {
      return undefined;
    }
    members.push(member);
  }
  return inListedOrder(context, members);
}

/** The same order for members that a read receives one by one. */
export class ListedMembers {
  readonly #strings = new BulkStrings("set");
  /** Held back while they may have to be sorted. */
  #integers: Uint8Array[] | undefined = [];

  readonly add: TakePart = (bytes, start, end) => {
    const integers = this.#integers;
    if (integers === undefined) {
      this.#strings.add(bytes, start, end);
      return;
    }
    const member = copyOfPart(bytes, start, end);
    if (integers.push(member) > integersMax || !isInteger(member)) {
      this.#integers = undefined;
      integers.forEach((each) => this.#strings.add(each, 0, each.length));
    }
  };

  /** Runs the chunks of `showing`, which may add members, and then makes the reply. */
  *replyAfter<Pause>(showing: Iterable<Pause>): Generator<Pause, Reply, undefined> {
    yield* showing;
    return this.#integers === undefined
      ? this.#strings
      : new SetReply(this.#integers.sort(byValue));
  }
}
