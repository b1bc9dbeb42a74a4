// Exports a large stream in chunks. As in large-values.ts, a list that is preceded by its length is
// read twice.

import { concatBytes, emptyBytes } from "../../../base/index.ts";
import type { ReadSteps } from "../../../state/records/contract.ts";
import {
  type Consumer,
  fieldsBytes,
  noConsumer,
  type PendingEntry,
  type StreamEntry,
  type StreamGroup,
  streamIdMax,
} from "../../../state/keyspace/index.ts";
import { groupOf, streamOf } from "../commands/streams/access.ts";
import { consumerValue, pendingValue } from "../commands/streams/dump.ts";
import {
  consumerHeadBytes,
  groupHeadBytes,
  idBytes,
  nodeBytes,
  nodeEntries,
  pendingBytes,
  stateBytes,
  streamKinds,
} from "../rdb/stream.ts";
import { lengthBytes } from "../rdb/strings.ts";
import type { LargeValue, OpenDatabase } from "./pinned-database.ts";

const nodeBytesTarget = 256 * 1024;
const pageEntries = 1_024;
const pageConsumers = 128;

export function* writeStream(value: LargeValue): ReadSteps<void> {
  const { source, key, file, begin } = value;
  let [nodeCount, count, firstId] = [0, 0, 0n];
  yield* forEachNode(value, (entries) => {
    firstId ||= (entries[0] as StreamEntry).id;
    nodeCount++;
    count += entries.length;
  });
  begin(concatBytes([Uint8Array.of(streamKinds.withCounters), lengthBytes(nodeCount)]));
  yield* forEachNode(value, (entries) => file.write(...nodeBytes(entries)));
  const { state, groups } = yield* source.read(({ database }) => {
    const stream = streamOf(database, key);
    return { state: stream.entries.state, groups: stream.groups.all() };
  });
  file.write(...stateBytes(state, count, firstId), lengthBytes(groups.length));
  for (const { name, position } of groups) {
    file.write(...groupHeadBytes({ name, ...position }, state.added));
    yield* new GroupExport(value, name).write();
  }
}

function* forEachNode(
  { source, key }: LargeValue,
  take: (entries: readonly StreamEntry[]) => void,
): ReadSteps<void> {
  const node: StreamEntry[] = [];
  let sizeBytes = 0;
  const add = (entry: StreamEntry): void => {
    sizeBytes += fieldsBytes(entry.fields);
    if (node.push(entry) === nodeEntries || sizeBytes >= nodeBytesTarget) {
      take(node.splice(0));
      sizeBytes = 0;
    }
  };
  yield* source.visit(({ database }) =>
    streamOf(database, key).entries.visitOf(0n, streamIdMax, Number.MAX_SAFE_INTEGER, false, add),
  );
  if (node.length > 0) {
    take(node);
  }
}

/** The pending entries and the consumers of a group. */
class GroupExport {
  readonly #value: LargeValue;
  readonly #name: Uint8Array;
  /** The number of pending entries of each consumer that has some. */
  readonly #ownedCounts = new Map<number, number>();

  constructor(value: LargeValue, name: Uint8Array) {
    this.#value = value;
    this.#name = name;
  }

  *write(): ReadSteps<void> {
    const { file } = this.#value;
    const owned = this.#ownedCounts;
    let count = 0;
    yield* this.#forEachPending(undefined, ({ consumer }) => {
      count++;
      owned.set(consumer, (owned.get(consumer) ?? 0) + 1);
    });
    file.write(lengthBytes(count));
    yield* this.#forEachPending(undefined, (entry) => file.write(...pendingBytes(entry)));
    // Released entries go to the consumer with an empty name (`withReleased`).
    let lacksOwner = owned.has(noConsumer);
    let consumerCount = 0;
    yield* this.#forEachConsumer(({ name }) => {
      consumerCount++;
      lacksOwner &&= name.length > 0;
    });
    file.write(lengthBytes(consumerCount + (lacksOwner ? 1 : 0)));
    yield* this.#forEachConsumer((consumer) => this.#writeConsumer(consumer));
    if (lacksOwner) {
      yield* this.#writeConsumer({ name: emptyBytes, number: noConsumer, seenMs: 0, activeMs: 0 });
    }
  }

  *#writeConsumer(consumer: Consumer): ReadSteps<void> {
    const { file } = this.#value;
    const { name, number } = consumer;
    const own = number === noConsumer ? 0 : (this.#ownedCounts.get(number) ?? 0);
    const released = name.length > 0 ? 0 : (this.#ownedCounts.get(noConsumer) ?? 0);
    file.write(...consumerHeadBytes(consumer, own + released));
    if (own > 0) {
      yield* this.#forEachPending(number, ({ id }) => file.write(idBytes(id)));
    }
    if (released > 0) {
      yield* this.#forEachPending(undefined, ({ id, consumer: owner }) =>
        file.write(owner === noConsumer ? idBytes(id) : emptyBytes),
      );
    }
  }

  #read<T>(read: (group: StreamGroup, opened: OpenDatabase) => T): ReadSteps<T> {
    const { source, key } = this.#value;
    return source.read((opened) => read(groupOf(opened.database, key, this.#name), opened));
  }

  /** Visits the pending entries of one consumer, or of all. */
  *#forEachPending(
    consumer: number | undefined,
    take: (entry: PendingEntry) => void,
  ): ReadSteps<void> {
    for (let first = 0n; first <= streamIdMax;) {
      const page = yield* this.#read((group, { keySpace }) =>
        group
          .walkPending(first, consumer)
          .take(pageEntries)
          .map((entry) => pendingValue(keySpace, entry))
          .toArray(),
      );
      page.forEach(take);
      first = (page[pageEntries - 1]?.id ?? streamIdMax) + 1n;
    }
  }

  *#forEachConsumer(take: (consumer: Consumer) => ReadSteps<void> | void): ReadSteps<void> {
    let after: Consumer | undefined;
    do {
      const page: Consumer[] = yield* this.#read((group, { keySpace }) =>
        group.consumers(pageConsumers, after).map((each) => consumerValue(keySpace, each)),
      );
      for (const consumer of page) {
        yield* take(consumer) ?? [];
      }
      after = page[pageConsumers - 1];
    } while (after !== undefined);
  }
}
