// The wait queues of blocked clients of all members, one for each key. They are replicated state,
// so all members agree on which client is served next, and they survive a change of the leader.
//
// A client gets a ticket when it finds nothing and blocks. Tickets rise in the order of the log,
// and are the client's position in the queue of each of its keys. It may take elements when that
// leaves enough for all clients ahead of it. Clients that wait for another type, in another
// consumer group, or for an exact number of elements have queues of their own.
//
// The positions of one member are stored together, so that all can be dropped at once: when the
// member has restarted, and when others have found that it does not take what is there for its
// clients (../../blocking). If it is alive it asks for the same positions again.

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

export type QueueId = Pick<RedisPlace, "databaseIndex" | "key" | "purpose">;

/** The state of a wait queue after a change. */
export interface QueueState extends QueueId {
  /** Of the first client; undefined when nobody waits. */
  readonly first: Pick<RedisPlace, "member" | "ticket"> | undefined;
  /** Of the first client of any other member; undefined for none. */
  readonly nextTicket: number | undefined;
  /**
   * So many clients of the first one's member may attempt now: there is something for them, if only
   * an error.
   */
  readonly readyCount: number;
  /** Elements in the key. They may not suffice for all ready clients, as one can take several. */
  readonly available: number;
}

/** How many elements the clients of a queue can take. Streams must exist, and their groups. */
export type Content = number | "otherType" | "noGroup";

export interface WaitQueueChanges {
  readonly changed: readonly QueueState[];
  /** Members whose clients were dropped from all queues. */
  readonly passed: readonly string[];
}

/** Beyond it the member that joined first is dropped. */
const membersMax = 64;
/** Of one member: a position for each key of each client. */
const positionsMax = 1_000_000;
const tooManyPositions = new ErrorReply(
  "ERR too many clients of this member wait for too many keys",
);

/** Their names, each with a number that tells which was there first. */
const membersKey = utf8("members");
const positionsPrefix = utf8("places ");
const streamPurpose = "stream ";
const batchPurpose = "list of ";
/** Above all tickets. */
const ticketEnd = Number.MAX_SAFE_INTEGER;

/**
 * Tells the queues of one key apart. Undefined for clients that all get the same entries, and so do
 * not queue.
 */
export function purposeOf({ type, consumerGroup, wanted = 1, isExact }: Wait): string | undefined {
  if (type !== "stream") {
    return isExact === true && wanted > 1 ? `${batchPurpose}${wanted}` : type;
  }
  return consumerGroup === undefined ? undefined : `${streamPurpose}${consumerGroup}`;
}

/**
 * To be checked before proposing. Each position stores the name of the group, in up to twice its
 * bytes.
 */
export function arePositionsTooLarge({ keys, consumerGroup = "" }: Wait): boolean {
  return totalLength(keys) + keys.length * 2 * consumerGroup.length > storedKeyBytesMax;
}

function isOfStream({ purpose }: QueueId): boolean {
  return purpose.startsWith(streamPurpose);
}

/** So many elements must be there for each client of the queue. */
function batchSizeOf({ purpose }: QueueId): number {
  return purpose.startsWith(batchPurpose) ? Number(purpose.slice(batchPurpose.length)) : 1;
}

/** Of the queue of a consumer group. */
export function groupNameOf({ purpose }: QueueId): Uint8Array {
  return latin1Bytes(purpose.slice(streamPurpose.length));
}

/** Unique among all queues. */
export function nameOf({ databaseIndex, key, purpose }: QueueId): string {
  return `${databaseIndex} ${purpose.length} ${purpose} ${latin1(key)}`;
}

/** The same for all starts of a member. */
function memberIdOf(member: string): string {
  return member.slice(0, member.indexOf("."));
}

/** The record key of a position among those of its member. */
function rowOf({ databaseIndex, key, purpose }: QueueId, ticket: number): Uint8Array {
  const name = utf8(purpose);
  const row = newBytes(9 + name.length + key.length + 8);
  row[0] = databaseIndex;
  // The lengths keep queues apart.
  writeU32(row, 1, name.length);
  writeU32(row, 5, key.length);
  putBytes(row, 9, name);
  putBytes(row, 9 + name.length, key);
  writeU64(row, row.length - 8, ticket);
  return row;
}

export class WaitQueues {
  readonly #keySpace: KeySpace;
  readonly #changed = new Map<string, QueueId>();
  readonly #passed: string[] = [];

  constructor(keySpace: KeySpace) {
    this.#keySpace = keySpace;
  }

  get #members(): Collection {
    return this.#keySpace.database(transientDatabase).collection(membersKey, "hash");
  }

  #positionsOf(member: string | Uint8Array): Collection {
    const key = concatBytes([positionsPrefix, typeof member === "string" ? utf8(member) : member]);
    return this.#keySpace.database(transientDatabase).collection(key, "hash");
  }

  /** How many clients are ahead of `ticket`. A new client, whose ticket is 0, is behind all. */
  #before(ticket: number, queue: QueueId): number {
    const [start, end] = [rowOf(queue, 0), rowOf(queue, ticket === 0 ? ticketEnd : ticket)];
    return this.#members
      .keys(membersMax)
      .reduce((sum, name) => sum + this.#positionsOf(name).count(start, end), 0);
  }

  /** Whether a client may take up to `wanted` of the `available` elements. */
  mayTake(ticket: number, queue: QueueId, available: number, wanted: number): boolean {
    const before = this.#before(ticket, queue);
    return before === 0 || before * batchSizeOf(queue) + wanted <= available;
  }

  /** The first position of each member that has one, by ticket. */
  #firsts(queue: QueueId): readonly NonNullable<QueueState["first"]>[] {
    const [start, end] = [rowOf(queue, 0), rowOf(queue, ticketEnd)];
    const firsts: NonNullable<QueueState["first"]>[] = [];
    for (const name of this.#members.keys(membersMax)) {
      const [row] = this.#positionsOf(name).keys(1, start, end);
      if (row !== undefined) {
        firsts.push({ member: fromUtf8(name), ticket: readU64(row, row.length - 8) });
      }
    }
    return firsts.sort((a, b) => a.ticket - b.ticket);
  }

  #stateOf(queue: QueueId): QueueState {
    const { databaseIndex, key, purpose } = queue;
    const [first, next] = this.#firsts(queue);
    const content = first === undefined ? 0 : this.contentOf(queue);
    // Readers of a group that is gone must get an error. Others keep waiting for a key of their
    // type.
    const available =
      typeof content === "number" ? content : isOfStream(queue) ? Number.POSITIVE_INFINITY : 0;
    const inRow =
      first === undefined || available === 0
        ? 0
        : this.#positionsOf(first.member).count(
            rowOf(queue, 0),
            rowOf(queue, next?.ticket ?? ticketEnd),
          );
    const readyCount = Math.min(available / batchSizeOf(queue), inRow);
    return { databaseIndex, key, purpose, first, nextTicket: next?.ticket, readyCount, available };
  }

  /** Returns the ticket, `ticket` itself unless it is 0. Throws ErrorReply. */
  join(member: string, ticket: number, queues: readonly QueueId[]): number {
    if (this.#positionsOf(member).size + queues.length > positionsMax) {
      throw tooManyPositions;
    }
    this.#enter(member);
    const positions = this.#positionsOf(member);
    const own = ticket === 0 ? this.#keySpace.takeId() : ticket;
    for (const queue of queues) {
      const row = rowOf(queue, own);
      if (!positions.has(row)) {
        positions.set(row, emptyBytes);
      }
      this.#note(queue);
    }
    return own;
  }

  leave(member: string, ticket: number, queues: readonly QueueId[]): void {
    const positions = this.#positionsOf(member);
    for (const queue of queues) {
      positions.delete(rowOf(queue, ticket));
      this.#note(queue);
    }
  }

  /**
   * Drops all positions of the member that has this one, if it is still the first of its queue and
   * has an element waiting.
   */
  pass({ member, ticket, ...queue }: RedisPlace): void {
    const { first, readyCount } = this.#stateOf(queue);
    if (first?.member === member && first.ticket === ticket && readyCount > 0) {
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
    this.#positionsOf(member).clear();
    this.#passed.push(member);
  }

  /** Marks the queue for `changes`. */
  #note(queue: QueueId): void {
    this.#changed.set(nameOf(queue), queue);
  }

  /** To be called after the last command. Undefined when nothing has changed. */
  changes(): WaitQueueChanges | undefined {
    if (this.#changed.size === 0 && this.#passed.length === 0) {
      return undefined;
    }
    const changed = [...this.#changed.values()].map((queue) => this.#stateOf(queue));
    return { changed, passed: this.#passed };
  }

  contentOf(queue: QueueId): Content {
    const { databaseIndex, key, purpose } = queue;
    const database = this.#keySpace.database(databaseIndex);
    const type = database.typeOf(key);
    if (type === undefined) {
      return isOfStream(queue) ? "noGroup" : 0;
    }
    if (!purpose.startsWith(type)) {
      return "otherType";
    }
    if (type === "list") {
      const { size } = new ListElements(database.collection(key, type));
      return size - (size % batchSizeOf(queue));
    }
    if (type === "zset") {
      return scoredMembers(database, key).size;
    }
    const { entries, groups } = streamOf(database, key);
    const group = groups.get(groupNameOf(queue));
    return group === undefined ? "noGroup" : entries.count(group.position.lastId + 1n, streamIdMax);
  }
}
