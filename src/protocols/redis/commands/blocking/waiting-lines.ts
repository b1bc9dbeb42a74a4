// Who waits for which key, on all members: the lines in which clients stand. They are part of the
// data, so every member knows alike whose turn it is, and they outlive leaders.
//
// A client gets a ticket when it has found nothing and begins to wait. Tickets rise in the order of
// the log. A client stands with its ticket in the line of each of its keys. It may take something
// when that leaves enough for all before it. Clients that wait for other types, in other
// consumer groups, or for an exact number of elements stand in lines of their own.
//
// The places of one member are kept together, so that all of them can be given up at once. That
// happens when the member has been started again, and when others have found that it does not take
// what is there for its clients (../blocking). If it lives it asks for the same places again.

import {
  concatBytes,
  emptyBytes,
  fromUtf8,
  newBytes,
  putBytes,
  readU64,
  storedKeyBytesMax,
  totalLength,
  utf8,
  writeU32,
  writeU64,
} from "../../../../base/index.ts";
import {
  type Collection,
  type KeySpace,
  ListElements,
  streamIdMax,
  transientDatabase,
} from "../../../../state/keyspace/index.ts";
import type { RedisPlace } from "../../../../wire/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { latin1, latin1Bytes } from "../arguments/arguments.ts";
import type { Wait } from "../command.ts";
import { scoredMembers } from "../sorted-sets/access.ts";
import { streamOf } from "../streams/access.ts";

export type Line = Pick<RedisPlace, "databaseIndex" | "key" | "purpose">;

/** How things stand in a line after a change. */
export interface LineState extends Line {
  /** Of the first client; undefined when nobody waits. */
  readonly first: Pick<RedisPlace, "member" | "ticket"> | undefined;
  /** Of the first client of any other member; undefined for none. */
  readonly nextTicket: number | undefined;
  /** So many clients of that member may try now: there is something for them, if only an error. */
  readonly turns: number;
  /** Elements in the key. They may be too few for all turns, as a client can take several. */
  readonly available: number;
}

/** How many elements the clients of a line can take. Streams must exist, and their groups. */
export type Content = number | "otherType" | "noGroup";

export interface LineNews {
  readonly changed: readonly LineState[];
  /** Members whose clients have lost all their places. */
  readonly passed: readonly string[];
}

/** Beyond it the one that has been there for longest loses its places. */
const membersMax = 64;
/** Of one member: a place for each key of each client. */
const placesMax = 1_000_000;
const tooManyPlaces = new ErrorReply("ERR too many clients of this member wait for too many keys");

/** Their names, each with a number that tells which was there first. */
const membersKey = utf8("members");
const placesPrefix = utf8("places ");
const streamPurpose = "stream ";
const batchPurpose = "list of ";
/** Above all tickets. */
const ticketEnd = Number.MAX_SAFE_INTEGER;

/** Undefined for clients that all get the same: they stand in no line. */
export function purposeOf({ type, consumerGroup, wanted = 1, isExact }: Wait): string | undefined {
  if (type !== "stream") {
    return isExact === true && wanted > 1 ? `${batchPurpose}${wanted}` : type;
  }
  return consumerGroup === undefined ? undefined : `${streamPurpose}${consumerGroup}`;
}

/** To be asked before the log. Each place has the name of the group, in up to twice its bytes. */
export function arePlacesTooLarge({ keys, consumerGroup = "" }: Wait): boolean {
  return totalLength(keys) + keys.length * 2 * consumerGroup.length > storedKeyBytesMax;
}

function isOfStream({ purpose }: Line): boolean {
  return purpose.startsWith(streamPurpose);
}

/** So many elements must be there for each client of the line. */
function batchSizeOf({ purpose }: Line): number {
  return purpose.startsWith(batchPurpose) ? Number(purpose.slice(batchPurpose.length)) : 1;
}

/** Of the line of a consumer group. */
export function groupNameOf({ purpose }: Line): Uint8Array {
  return latin1Bytes(purpose.slice(streamPurpose.length));
}

/** No other line has it. */
export function nameOf({ databaseIndex, key, purpose }: Line): string {
  return `${databaseIndex} ${purpose.length} ${purpose} ${latin1(key)}`;
}

/** The same for all starts of a member. */
function memberIdOf(member: string): string {
  return member.slice(0, member.indexOf("."));
}

/** The key of a place among those of its member. */
function rowOf({ databaseIndex, key, purpose }: Line, ticket: number): Uint8Array {
  const name = utf8(purpose);
  const row = newBytes(9 + name.length + key.length + 8);
  row[0] = databaseIndex;
  // The lengths keep lines apart.
  writeU32(row, 1, name.length);
  writeU32(row, 5, key.length);
  putBytes(row, 9, name);
  putBytes(row, 9 + name.length, key);
  writeU64(row, row.length - 8, ticket);
  return row;
}

export class WaitingLines {
  readonly #keySpace: KeySpace;
  readonly #changed = new Map<string, Line>();
  readonly #passed: string[] = [];

  constructor(keySpace: KeySpace) {
    this.#keySpace = keySpace;
  }

  get #members(): Collection {
    return this.#keySpace.database(transientDatabase).collection(membersKey, "hash");
  }

  #placesOf(member: string | Uint8Array): Collection {
    const key = concatBytes([placesPrefix, typeof member === "string" ? utf8(member) : member]);
    return this.#keySpace.database(transientDatabase).collection(key, "hash");
  }

  /** How many clients stand before the one with `ticket`; before a newcomer, whose ticket is 0. */
  #before(ticket: number, line: Line): number {
    const [start, end] = [rowOf(line, 0), rowOf(line, ticket === 0 ? ticketEnd : ticket)];
    return this.#members
      .keys(membersMax)
      .reduce((sum, name) => sum + this.#placesOf(name).count(start, end), 0);
  }

  /** Whether a client may take up to `wanted` of the `available` elements. */
  isTurnOf(ticket: number, line: Line, available: number, wanted: number): boolean {
    const before = this.#before(ticket, line);
    return before === 0 || before * batchSizeOf(line) + wanted <= available;
  }

  /** The first place of each member that has one, the first of all in front. */
  #firsts(line: Line): readonly NonNullable<LineState["first"]>[] {
    const [start, end] = [rowOf(line, 0), rowOf(line, ticketEnd)];
    const firsts: NonNullable<LineState["first"]>[] = [];
    for (const name of this.#members.keys(membersMax)) {
      const [row] = this.#placesOf(name).keys(1, start, end);
      if (row !== undefined) {
        firsts.push({ member: fromUtf8(name), ticket: readU64(row, row.length - 8) });
      }
    }
    return firsts.sort((a, b) => a.ticket - b.ticket);
  }

  #stateOf(line: Line): LineState {
    const { databaseIndex, key, purpose } = line;
    const [first, next] = this.#firsts(line);
    const content = first === undefined ? 0 : this.contentOf(line);
    // Who reads for a group that is gone must hear of it. Others wait on for a key of their type.
    const available =
      typeof content === "number" ? content : isOfStream(line) ? Number.POSITIVE_INFINITY : 0;
    const inRow =
      first === undefined || available === 0
        ? 0
        : this.#placesOf(first.member).count(
            rowOf(line, 0),
            rowOf(line, next?.ticket ?? ticketEnd),
          );
    const turns = Math.min(available / batchSizeOf(line), inRow);
    return { databaseIndex, key, purpose, first, nextTicket: next?.ticket, turns, available };
  }

  /** Returns the ticket, `ticket` itself unless it is 0. Throws ErrorReply. */
  join(member: string, ticket: number, lines: readonly Line[]): number {
    if (this.#placesOf(member).size + lines.length > placesMax) {
      throw tooManyPlaces;
    }
    this.#enter(member);
    const places = this.#placesOf(member);
    const own = ticket === 0 ? this.#keySpace.takeId() : ticket;
    for (const line of lines) {
      const row = rowOf(line, own);
      if (!places.has(row)) {
        places.set(row, emptyBytes);
      }
      this.#note(line);
    }
    return own;
  }

  leave(member: string, ticket: number, lines: readonly Line[]): void {
    const places = this.#placesOf(member);
    for (const line of lines) {
      places.delete(rowOf(line, ticket));
      this.#note(line);
    }
  }

  /**
   * Gives up all places of the member that has this one, if it is still the first of its line, and
   * something is there.
   */
  pass({ member, ticket, ...line }: RedisPlace): void {
    const { first, turns } = this.#stateOf(line);
    if (first?.member === member && first.ticket === ticket && turns > 0) {
      this.#drop(member);
    }
  }

  #enter(member: string): void {
    const name = utf8(member);
    if (this.#members.has(name)) {
      return;
    }
    const others = this.#members.rows(membersMax);
    const former = others.filter(({ key }) => memberIdOf(fromUtf8(key)) === memberIdOf(member));
    if (former.length === 0 && others.length === membersMax) {
      former.push(others.reduce((a, b) => (readU64(a.value, 0) < readU64(b.value, 0) ? a : b)));
    }
    former.forEach(({ key }) => this.#drop(fromUtf8(key)));
    const since = new Uint8Array(8);
    writeU64(since, 0, this.#keySpace.takeId());
    this.#members.set(name, since);
  }

  #drop(member: string): void {
    this.#members.delete(utf8(member));
    this.#placesOf(member).clear();
    this.#passed.push(member);
  }

  /** Its state is to be told. */
  #note(line: Line): void {
    this.#changed.set(nameOf(line), line);
  }

  /** To be asked in the end. Undefined when there is none. */
  news(): LineNews | undefined {
    if (this.#changed.size === 0 && this.#passed.length === 0) {
      return undefined;
    }
    const changed = [...this.#changed.values()].map((line) => this.#stateOf(line));
    return { changed, passed: this.#passed };
  }

  contentOf(line: Line): Content {
    const { databaseIndex, key, purpose } = line;
    const database = this.#keySpace.database(databaseIndex);
    const type = database.typeOf(key);
    if (type === undefined) {
      return isOfStream(line) ? "noGroup" : 0;
    }
    if (!purpose.startsWith(type)) {
      return "otherType";
    }
    if (type === "list") {
      const { size } = new ListElements(database.collection(key, type));
      return size - (size % batchSizeOf(line));
    }
    if (type === "zset") {
      return scoredMembers(database, key).size;
    }
    const { entries, groups } = streamOf(database, key);
    const group = groups.get(groupNameOf(line));
    return group === undefined ? "noGroup" : entries.count(group.position.lastId + 1n, streamIdMax);
  }
}
