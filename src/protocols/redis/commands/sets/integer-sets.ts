// Sorts the replies for small sets of integers, as Redis' intset does. Redis does not promise that
// order, but applications rely on it for sets of ids. Here members are stored by hash.

import { compareBytes, copyOfPart } from "../../../../base/index.ts";
import type { SetMembers, TakePart } from "../../../../state/keyspace/index.ts";
import { type Reply, SetReply } from "../../resp/reply.ts";
import { integerOf } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";
import { type Listing, listingOf } from "../collections/listing.ts";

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

/** The same order for members that come one by one. */
export class ListedMembers {
  readonly #context: CommandContext;
  readonly #listing: Listing;
  /** Held back while they may have to be sorted. */
  #integers: Uint8Array[] | undefined = [];

  constructor(context: CommandContext) {
    this.#context = context;
    this.#listing = listingOf(context, "set");
  }

  readonly add: TakePart = (bytes, start, end) => {
    const integers = this.#integers;
    if (integers === undefined) {
      this.#listing.add(bytes, start, end);
      return;
    }
    const member = copyOfPart(bytes, start, end);
    if (integers.push(member) > integersMax || !isInteger(member)) {
      this.#integers = undefined;
      integers.forEach((each) => this.#listing.add(each, 0, each.length));
    }
  };

  /** To be asked once, in the end. */
  get reply(): Reply {
    return this.#integers === undefined
      ? this.#listing.reply
      : new SetReply(inListedOrder(this.#context, this.#integers));
  }
}
