// HashKV, which compares the stores of members. It is defined as in etcd: CRC-32C over the bucket's
// name "key", followed by the revision key and the stored value of each event up to the requested
// revision, in order.
//
//   key    main revision (8 bytes, big endian) "_" sub revision (8), and "t" for a tombstone
//   value  the KeyValue; that of a tombstone has only the key
//
// Two kinds of events are left out, whether compaction has freed them yet or not: tombstones up to
// the compacted revision, and events up to the compacted revision that are not the newest of their
// key at the requested revision.

import { crc32c, partOf, QuorateError, utf8, writeU64 } from "../../../base/index.ts";
import type { Revision } from "../../../base/index.ts";
import type { HashWalk } from "../contract.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { keptEvents } from "./kept-events.ts";
import { messageStart } from "../history/key-value-codec.ts";
import type { NewestPositions } from "./newest-positions.ts";
import { scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";

const bucketName = utf8("key");
const underscore = 0x5f;
const tombstoneMark = 0x74;

export class KvHash implements HashWalk {
  eventCount = 0;
  readonly #state: StoreState;
  readonly #upTo: number;
  readonly #newest: NewestPositions | undefined;
  #compacted: number;
  #revision = 0;
  #sub = 0;
  #hash: number;
  readonly #revisionKey = new Uint8Array(18);

  /** Without `newest` each event is looked up in the index. */
  constructor(state: StoreState, upTo: number, newest?: NewestPositions) {
    this.#newest = newest;
    this.#state = state;
    this.#upTo = upTo;
    this.#compacted = state.compacted;
    this.#hash = crc32c(bucketName);
    this.#revisionKey[8] = underscore;
    this.#revisionKey[17] = tombstoneMark;
  }

  get hash(): number {
    return this.#hash;
  }

  get compactedRevision(): Revision {
    return this.#compacted as Revision;
  }

  step(): boolean {
    const goesOn = this.#step();
    if (!goesOn) {
      this.#newest?.checkKeys();
    }
    return goesOn;
  }

  #step(): boolean {
    this.#state.throwIfHalfWritten();
    if (this.#state.compacted !== this.#compacted) {
      this.#restart();
    }
    if (this.#newest?.readOn() === true) {
      return true;
    }
    const { history } = this.#state;
    const block =
      this.#newest === undefined
        ? history.blockFrom(this.#revision, this.#sub)
        : scanFrom(this.#state, this.#revision, this.#sub);
    if (block === undefined || block.firstRevision > this.#upTo) {
      return false;
    }
    if (this.#newest?.prepare(block) === false) {
      return true;
    }
    const from = block.lowerBound(this.#revision, this.#sub);
    let to = from;
    while (to < block.count && block.revisionAt(to) <= this.#upTo) {
      to++;
    }
    const keeping = { allFrom: this.#compacted + 1, newestAt: this.#upTo, newest: this.#newest };
    const included = keptEvents(this.#state, block, [from, to], keeping);
    let hash = this.#hash;
    for (const index of included) {
      hash = this.#add(hash, block, index);
      this.#newest?.noteKept(block, index);
    }
    this.#hash = hash;
    this.eventCount += included.length;
    this.#revision = block.lastRevision;
    this.#sub = block.lastSub + 1;
    return to === block.count && block !== history.tail;
  }

  #restart(): void {
    this.#compacted = this.#state.compacted;
    if (this.#upTo < this.#compacted) {
      throw new QuorateError("compacted");
    }
    this.#revision = 0;
    this.#sub = 0;
    this.eventCount = 0;
    this.#hash = crc32c(bucketName);
  }

  #add(hash: number, block: HistoryBlock, index: number): number {
    const key = this.#revisionKey;
    writeU64(key, 0, block.revisionAt(index));
    writeU64(key, 9, block.subAt(index));
    const field = block.fieldAt(index);
    if (!block.isDeleteAt(index)) {
      const keyed = crc32c(partOf(key, 0, 17), hash);
      return crc32c(
        block.bytes.subarray(messageStart(block.bytes, field), block.endAt(index)),
        keyed,
      );
    }
    const { pair } = this.#state;
    pair.read(block.bytes, field);
    const keyed = crc32c(key, hash);
    // The key stands first in the message, with its tag and length.
    return crc32c(block.bytes.subarray(messageStart(block.bytes, field), pair.keyEnd), keyed);
  }
}
