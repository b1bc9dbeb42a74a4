// Opens the same watches on both servers, which must deliver the same events in the same order. How
// they are cut into responses is up to a server, and so is how far a watch has come when it is
// cancelled, or caught behind by a compaction: then one may have heard more than the other, but
// nothing else. etcd looks the previous value up when it sends an event: a compaction that is
// quicker than that takes it away. And a compaction of etcd 3.4 takes a deletion at its very
// revision (etcd issue 18089): whether it is heard there is chance, so it is not compared.

import type { SeededRng } from "../../../src/base/index.ts";
import {
  EventType,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from "../../../src/wire/index.ts";
import { bytes, keys, rangeEnds } from "./requests.ts";
import type { ByteStream, RawClient } from "./servers.ts";

/** Put to at the end: the first watch waits for nothing else. */
const lastKey = bytes("\xff\xff");

export class WatchPair {
  readonly #rng: SeededRng;
  readonly #streams: readonly [ByteStream, ByteStream];
  readonly #requests = new Map<bigint, string>();
  #count = 0n;

  constructor(rng: SeededRng, theirs: RawClient, ours: RawClient) {
    this.#rng = rng;
    const path = "/etcdserverpb.Watch/Watch";
    this.#streams = [theirs.stream(path), ours.stream(path)];
    this.#create({ key: lastKey, startRevision: 0 });
  }

  /** Starts a random watch on both, from around `revision`; resolves once both have begun. */
  async start(revision: number): Promise<void> {
    const start = this.#rng.below(3);
    this.#create({
      key: this.#rng.below(3) === 0 ? bytes("\0") : this.#pick(keys),
      rangeEnd: this.#pick(rangeEnds),
      startRevision: start === 0 ? 0 : Math.max(1, revision + 4 - this.#rng.below(40)),
      prevKv: this.#rng.below(2) === 0,
      filters: this.#rng.below(4) === 0 ? [this.#rng.below(2)] : [],
    });
    // A refusal is such an answer, too.
    const began = (replies: readonly Uint8Array[]): boolean =>
      replies.filter((reply) => WatchResponse.decode(reply).created).length >= this.#count;
    await Promise.all(this.#streams.map((stream) => stream.until(began)));
  }

  /** Ends a watch that may have been started. */
  cancel(): void {
    const watchId = BigInt(1 + this.#rng.below(Number(this.#count)));
    this.#send({ requestUnion: { kind: "cancelRequest", value: { watchId } } });
  }

  end(): void {
    for (const stream of this.#streams) {
      stream.cancel();
    }
  }

  /**
   * What the two heard of each watch where it differs, and how many watches heard all, after
   * compactions at these revisions.
   */
  compare(compactions: ReadonlySet<number>): {
    readonly differences: readonly object[];
    readonly whole: number;
  } {
    const compacted = Math.max(0, ...compactions);
    const [theirs, ours] = this.#streams.map((stream) => told(stream.replies, compactions)) as [
      Told,
      Told,
    ];
    const differences: object[] = [];
    let whole = 0;
    for (const id of new Set([...theirs.keys(), ...ours.keys()])) {
      const [expected, actual] = [theirs.get(id) ?? nothing, ours.get(id) ?? nothing];
      const length = Math.min(
        expected.isOver ? expected.events.length : Number.POSITIVE_INFINITY,
        actual.isOver ? actual.events.length : Number.POSITIVE_INFINITY,
      );
      whole += Number(length === Number.POSITIVE_INFINITY);
      const [a, b] = [expected.events.slice(0, length), actual.events.slice(0, length)];
      const same = (theirEvent: Event, i: number): boolean =>
        b[i] !== undefined && isSame(theirEvent, b[i], compacted);
      const at = a.findIndex((event, i) => !same(event, i));
      if (expected.created !== actual.created || a.length !== b.length || at >= 0) {
        const shown = (events: Event[]): Event[] => events.slice(Math.max(0, at - 2), at + 2);
        differences.push({ request: this.#requests.get(id), theirs: shown(a), ours: shown(b) });
      }
    }
    return { differences, whole };
  }

  static get lastKey(): Uint8Array {
    return lastKey;
  }

  #create(request: Partial<WatchCreateRequest>): void {
    const value = WatchCreateRequest.create({ ...request, watchId: ++this.#count });
    this.#requests.set(this.#count, JSON.stringify(value, textOf));
    this.#send({ requestUnion: { kind: "createRequest", value } });
  }

  #send(request: WatchRequest): void {
    for (const stream of this.#streams) {
      stream.send(WatchRequest.encode(request));
    }
  }

  #pick<T>(list: readonly T[]): T {
    return list[this.#rng.below(list.length)] as T;
  }
}

interface Event {
  readonly modRevision: number;
  /** All of it but the previous value, as text. */
  readonly text: string;
  readonly previous: string | undefined;
}

interface Heard {
  created: boolean;
  /** Cancelled for whatever reason. */
  isOver: boolean;
  readonly events: Event[];
}

/** The previous value may be missing in `theirs` when a compaction has taken it. */
function isSame(theirs: Event, ours: Event, compacted: number): boolean {
  const isTaken = theirs.previous === undefined && theirs.modRevision <= compacted;
  return theirs.text === ours.text && (isTaken || theirs.previous === ours.previous);
}

type Told = Map<bigint, Heard>;

const nothing: Heard = { created: false, isOver: false, events: [] };

function told(replies: readonly Uint8Array[], compactions: ReadonlySet<number>): Told {
  const watches: Told = new Map();
  for (const reply of replies.map((bytes_) => WatchResponse.decode(bytes_))) {
    const watch = watches.get(reply.watchId) ?? { created: false, isOver: false, events: [] };
    watches.set(reply.watchId, watch);
    watch.created ||= reply.created;
    watch.isOver ||= reply.canceled;
    for (const { type, kv, prevKv } of reply.events) {
      const modRevision = kv?.modRevision ?? 0;
      if (type === EventType.DELETE && compactions.has(modRevision)) {
        continue;
      }
      watch.events.push({
        modRevision,
        text: JSON.stringify([type, kv], textOf),
        previous: prevKv && JSON.stringify(prevKv, textOf),
      });
    }
  }
  return watches;
}

function textOf(_: string, value: unknown): unknown {
  if (typeof value === "object" && value !== null && "type" in value && "data" in value) {
    return Buffer.from(value.data as number[]).toString("latin1");
  }
  return typeof value === "bigint" ? String(value) : value;
}
