// Checks that the members' data stores are equal at equal log positions, also after a snapshot, and
// hold no garbage once idle.

import { crc32 } from "node:zlib";
import { type MigratingStore, readSettings } from "../../../src/state/apply/index.ts";
import { QuorateError, readU64, system } from "../../../src/base/index.ts";
import { hasLeftovers, nextExpiryMs, Work } from "../../../src/state/keyspace/index.ts";
import { KeyEntry } from "../../../src/state/keyspace/key-entry.ts";
import type { SimMember } from "../member.ts";
import { demand, Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { isDataRecord } from "../../../src/state/mvcc/index.ts";

/** Of what is read at once: the store of a run has some hundred records. */
const recordsMax = 100_000;
const everything = [Uint8Array.of(0), Uint8Array.of(0xff)] as const;
const heads = [Uint8Array.of(1), Uint8Array.of(2)] as const;
const elements = [Uint8Array.of(2), Uint8Array.of(3)] as const;
/** Expired keys are removed, and old revisions compacted, within this when nobody writes. */
const tidyWithinMs = 60_000;
/** So late may an expired key be removed. */
const expiryMsMax = 1_000;

interface Sight {
  readonly index: number;
  /** Commands may be executed in parts: then the next entry has begun, and is not applied yet. */
  readonly revision: number;
  readonly hash: number;
  /** Undefined when the member goes by the memory limit that its store has. */
  readonly wrongLimit: string | undefined;
  /** Whether it is the store of release 0.2. */
  readonly isOld: boolean;
}

export class StoreWatch {
  readonly #world: World;
  /** By applied index and revision. */
  readonly #hashes = new Map<string, number>();
  /** At the last look. A member reads its limit after a snapshot, so one look may be early. */
  readonly #wrongLimits = new Map<SimMember, string | undefined>();
  readonly #unmigrated = new Set<SimMember>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Compares the stores of all members from time to time. */
  begin(): void {
    const { scheduler, options, members } = this.#world;
    // With tables each look reads a whole stream, which also keeps what a member did differently.
    const everyHeartbeats = options.dynamodb ? 100 : 10;
    scheduler.after(everyHeartbeats * options.heartbeatIntervalMs, () => {
      for (const member of members) {
        this.#compare(member);
      }
      this.begin();
    });
  }

  #compare(member: SimMember): void {
    const look = (store: MigratingStore): Sight => ({
      index: member.status()?.applied ?? 0,
      revision: store.revision,
      hash: hashOf(store),
      wrongLimit: wrongLimitOf(member, store),
      isOld: store.history !== undefined,
    });
    this.#read(member, look, ({ index, revision, hash, wrongLimit, isOld }) => {
      if (isOld && revision > 1) {
        this.#unmigrated.add(member);
      } else if (!isOld && this.#unmigrated.delete(member)) {
        this.#world.marks.hit("data migrated");
      }
      demand(
        wrongLimit === undefined || wrongLimit !== this.#wrongLimits.get(member),
        () => `${member.name} keeps ${wrongLimit}`,
      );
      this.#wrongLimits.set(member, wrongLimit);
      const place = `${index} ${revision}`;
      const known = this.#hashes.get(place);
      demand(
        known === undefined || known === hash,
        () => `${member.name} has other data at index ${index} than others had`,
      );
      this.#hashes.set(place, hash);
      this.#world.marks.count("redis data compared", known === undefined ? 0 : 1);
    });
  }

  /**
   * `look` may run more than once, at first without what is not in memory. Nothing happens while
   * the member is paused or down, or when it cannot read.
   */
  #read<T>(
    member: SimMember,
    look: (store: MigratingStore, nowMs: number) => T,
    judge: (seen: T) => void,
  ): void {
    const { node, process } = member;
    if (node === undefined || process?.paused !== false) {
      return;
    }
    const read = async (): Promise<void> => {
      judge(
        await node.dataReads.read(system, [], false, (data, ms) =>
          look(data as MigratingStore, ms),
        ),
      );
    };
    process.run(() => {
      read().catch((error: unknown) => {
        // A member that ends reads no more.
        if (!(error instanceof QuorateError) && member.node === node && !member.mayFail) {
          this.#world.fail(error);
        }
      });
    });
  }

  /** Waits until nothing is left that nobody refers to. */
  async settle(members: readonly SimMember[]): Promise<void> {
    const { scheduler } = this.#world;
    const untilMs = scheduler.nowMs + tidyWithinMs;
    const untidy = new Map<SimMember, string>();
    do {
      for (const member of members.filter(({ isRemoved }) => !isRemoved)) {
        untidy.set(member, "cannot be read");
        const look = (store: MigratingStore, nowMs: number): string | undefined =>
          untidyIn(store, nowMs) ?? oldRecordsOf(member, store);
        this.#read(member, look, (what) => {
          if (what === undefined) {
            untidy.delete(member);
          } else {
            untidy.set(member, what);
          }
        });
      }
      // Some records come from the disk.
      await this.#world.run(scheduler.nowMs + 500);
    } while (untidy.size > 0 && scheduler.nowMs < untilMs && this.#world.failure === undefined);
    const [first] = untidy;
    if (first !== undefined) {
      this.#world.fail(new Violation(`the data store of ${first[0].name} ${first[1]}`));
    }
  }
}

function wrongLimitOf({ node }: SimMember, store: MigratingStore): string | undefined {
  const { maxBytes } = readSettings(store);
  const known = node?.dataQuota.limits.bytesMax ?? maxBytes;
  return maxBytes === 0 || known === maxBytes
    ? undefined
    : `a limit of ${known} bytes where its store has ${maxBytes}`;
}

function oldRecordsOf({ disk }: SimMember, store: MigratingStore): string | undefined {
  const isOld = ({ key }: { readonly key: Uint8Array }): boolean => isDataRecord(key);
  return store.history === undefined && disk.stateRows.values().some(isOld)
    ? "keeps records of release 0.2"
    : undefined;
}

function hashOf(store: MigratingStore): number {
  let hash = 0;
  for (const { key, value } of store.rows(...everything, recordsMax, false)) {
    hash = crc32(value, crc32(key, hash));
  }
  return hash;
}

/** What is there that is of no use; undefined for nothing. */
function untidyIn(store: MigratingStore, nowMs: number): string | undefined {
  const { revision, compactedRevision } = store.history ?? { revision: 1, compactedRevision: 1 };
  if (store.isCopying) {
    return "is not migrated";
  }
  if (hasLeftovers(store)) {
    return "keeps what deleted keys have left behind";
  }
  if ((nextExpiryMs(store) ?? nowMs) + expiryMsMax < nowMs) {
    return "keeps expired keys";
  }
  const used = new Set(store.keys(...heads, recordsMax, false).map((head) => idOf(store, head)));
  const lost = store
    .keys(...elements, recordsMax, false)
    .filter((key) => !used.has(readU64(key, 1)));
  if (lost.length > 0) {
    return `keeps ${lost.length} elements of no collection`;
  }
  return revision > Math.max(1, compactedRevision)
    ? `stands at revision ${revision} and is compacted up to ${compactedRevision}`
    : undefined;
}

/** Of the elements that belong to the key whose record is `head`; 0 for a key without any. */
function idOf(store: MigratingStore, head: Uint8Array): number {
  const refuse = (): never => {
    throw new Violation("a look at the data writes nothing");
  };
  const writer = { put: refuse, delete: refuse };
  return new KeyEntry(
    { reader: store, writer, isReadOnly: true, work: new Work(), nextId: refuse },
    head,
    0,
  ).elementsId;
}
