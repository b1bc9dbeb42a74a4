// Keeps the tables of a mirror's destination like those of its source: definitions and items.

import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { isApiError, type Json, type TableApi } from "../dynamodb/api.ts";
import {
  creationOf,
  type Definition,
  definitionAt,
  type Description,
  describeTable,
  expiryAttributeOf,
  indexCreationOf,
  isActive,
} from "../dynamodb/definition.ts";
import {
  batchesInFlight,
  batchItemsMax,
  batchLengthTarget,
  pollMs,
} from "../dynamodb/destination.ts";

export function unlessMissing(error: unknown): undefined {
  if (!isApiError(error, "ResourceNotFoundException")) {
    throw error;
  }
}

/** The inputs of UpdateTable that create its global and vector indexes, by their names. */
function indexesOf(table: Description): Map<string, Json> {
  const all = [...(table.GlobalSecondaryIndexes ?? []), ...(table.VectorIndexes ?? [])];
  const kept = all.filter(({ IndexStatus }) => IndexStatus !== "DELETING");
  return new Map(kept.map(({ IndexName }) => [IndexName, indexCreationOf(table, IndexName)]));
}

/** Without its capacity, which has no effect. */
function shapeOf(index: Json | undefined): string | undefined {
  return JSON.stringify(index, (name, value: unknown) =>
    name.endsWith("Throughput") ? undefined : value,
  );
}

export class MirroredTables {
  readonly #cluster: TableApi;
  #batch: { table: string; requests: object[]; length: number } | undefined;
  #writes: Promise<unknown>[] = [];

  constructor(cluster: TableApi) {
    this.#cluster = cluster;
  }

  async refuseExisting(name: string): Promise<void> {
    if ((await describeTable(this.#cluster, name).catch(unlessMissing)) !== undefined) {
      const text = `the destination has a table ${name} of its own`;
      throw new CommandError(exitCodes.error, text, "--prune replaces it");
    }
  }

  async drop(TableName: string): Promise<void> {
    for (;;) {
      const table = await describeTable(this.#cluster, TableName).catch(unlessMissing);
      if (table === undefined) {
        return;
      }
      if (table.TableStatus !== "ACTIVE") {
        await sleep(pollMs);
      } else if (table.DeletionProtectionEnabled === true) {
        await this.#cluster.call("UpdateTable", { TableName, DeletionProtectionEnabled: false });
      } else {
        await this.#cluster.call("DeleteTable", { TableName }).catch(unlessMissing);
      }
    }
  }

  /** Without the indexes that `adapt` can add: they might refuse items that the source has. */
  async create(definition: Definition): Promise<void> {
    const { Table: table } = definition;
    const input = creationOf(definition, table.TableName, new Set(indexesOf(table).keys()));
    await this.#cluster.call("CreateTable", input).catch((error: unknown) => {
      // The reply to an earlier attempt was lost.
      if (!isApiError(error, "ResourceInUseException")) {
        throw error;
      }
    });
    while (!isActive(await describeTable(this.#cluster, table.TableName))) {
      await sleep(pollMs);
    }
  }

  /** Before items are written with `addsIndexes` off, and afterwards with it on. */
  async adapt(wanted: Definition, addsIndexes: boolean): Promise<void> {
    const { TableName } = wanted.Table;
    for (;;) {
      const found = await definitionAt(this.#cluster, TableName);
      const [change] = changesOf(found, wanted, addsIndexes);
      if (change === undefined) {
        return;
      }
      const [operation, input] = change;
      const isReady = operation !== "UpdateTable" || isActive(found.Table);
      await (isReady ? this.#cluster.call(operation, input) : sleep(pollMs));
    }
  }

  /** No item may come twice before `flush`. */
  async write(table: string, request: object, length: number): Promise<void> {
    const batch = this.#batch;
    const isFull = batch?.requests.length === batchItemsMax;
    if (batch?.table !== table || isFull || batch.length > batchLengthTarget) {
      this.#send();
    }
    this.#batch ??= { table, requests: [], length: 0 };
    this.#batch.requests.push(request);
    this.#batch.length += length;
    if (this.#writes.length > batchesInFlight) {
      await this.#writes.shift();
    }
  }

  #send(): void {
    if (this.#batch !== undefined) {
      // A member writes all of a batch or nothing.
      const RequestItems = { [this.#batch.table]: this.#batch.requests };
      const written = this.#cluster.call("BatchWriteItem", { RequestItems });
      // The error surfaces when it is awaited.
      written.catch(() => undefined);
      this.#writes.push(written);
      this.#batch = undefined;
    }
  }

  async flush(): Promise<void> {
    this.#send();
    await Promise.all(this.#writes.splice(0));
  }
}

type Change = readonly [operation: string, input: Json];

/** Only the first can be made, since each takes the table to another state. */
function* changesOf(
  found: Definition,
  wanted: Definition,
  addsIndexes: boolean,
): Generator<Change> {
  const [ours, theirs] = [found.Table, wanted.Table];
  const { TableName, TableArn: ResourceArn } = ours;
  const update = (input: Json): Change => ["UpdateTable", { TableName, ...input }];
  const [ourIndexes, theirIndexes] = [indexesOf(ours), indexesOf(theirs)];
  for (const [IndexName, index] of ourIndexes) {
    if (shapeOf(index) !== shapeOf(theirIndexes.get(IndexName))) {
      const kind = "VectorIndexUpdates" in index ? "VectorIndex" : "GlobalSecondaryIndex";
      yield update({ [`${kind}Updates`]: [{ Delete: { IndexName } }] });
    }
  }
  const [ourExpiry, theirExpiry] = [found, wanted].map(({ TimeToLiveDescription }) =>
    expiryAttributeOf(TimeToLiveDescription),
  );
  if (ourExpiry !== theirExpiry) {
    const specification = { Enabled: !ourExpiry, AttributeName: ourExpiry ?? theirExpiry };
    yield ["UpdateTimeToLive", { TableName, TimeToLiveSpecification: specification }];
  }
  if (!addsIndexes) {
    return;
  }
  const [ourTags = [], Tags = []] = [found.Tags, wanted.Tags];
  const surplus = ourTags.filter((tag) => !Tags.some((it) => isDeepStrictEqual(it, tag)));
  if (surplus.length > 0) {
    yield ["UntagResource", { ResourceArn, TagKeys: surplus.map(({ Key }) => Key) }];
  } else if (ourTags.length < Tags.length) {
    yield ["TagResource", { ResourceArn, Tags }];
  }
  const [ourStream, theirStream] = [ours, theirs].map(({ StreamSpecification: stream }) =>
    stream?.StreamEnabled === true ? stream : undefined,
  );
  if (!isDeepStrictEqual(ourStream, theirStream)) {
    yield update({ StreamSpecification: ourStream ? { StreamEnabled: false } : theirStream });
  }
  const { DeletionProtectionEnabled = false } = theirs;
  if ((ours.DeletionProtectionEnabled ?? false) !== DeletionProtectionEnabled) {
    yield update({ DeletionProtectionEnabled });
  }
  for (const [name, index] of theirIndexes) {
    if (!ourIndexes.has(name)) {
      yield update(index);
    }
  }
}
