// The table that an import writes: one that it creates, or an empty one that exists.

import { setTimeout as sleep } from "node:timers/promises";
import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { inParallel, isApiError, itemsText, type Json } from "./api.ts";
import type { ClusterTables } from "./cluster-tables.ts";
import {
  creationOf,
  type Definition,
  describeTable,
  type Description,
  expiryAttributeOf,
  indexCreationOf,
  isActive,
  timeToLiveOf,
} from "./definition.ts";
import type { TableSource } from "./source.ts";

/** As BatchWriteItem allows. */
export const batchItemsMax = 25;
export const batchLengthTarget: number = 256 * 1024;
export const batchesInFlight = 16;
export const pollMs = 100;

export class Destination {
  readonly name: string;
  /** How many items the cluster has acknowledged. */
  writtenCount = 0;
  readonly #context: Context;
  readonly #cluster: ClusterTables;

  constructor(context: Context, cluster: ClusterTables, name: string) {
    this.name = name;
    this.#context = context;
    this.#cluster = cluster;
  }

  /** Undefined if there is no such table. Fails if it has items. */
  async findEmpty(): Promise<Description | undefined> {
    const table = await describeTable(this.#cluster, this.name).catch((error: unknown) => {
      if (!isApiError(error, "ResourceNotFoundException")) {
        throw error;
      }
    });
    if (table?.TableStatus === "DELETING") {
      await sleep(pollMs);
      return this.findEmpty();
    }
    if (table !== undefined && table.ItemCount !== 0) {
      throw new CommandError(
        exitCodes.error,
        `the table ${this.name} has ${itemsText(table.ItemCount ?? 0)} already`,
        "delete it, or name another with --dest-table",
      );
    }
    return table ?? undefined;
  }

  async create(definition: Definition, lateIndexes: ReadonlySet<string>): Promise<void> {
    await this.#cluster.callOnce("CreateTable", creationOf(definition, this.name, lateIndexes));
  }

  /** Resolves when the table has `itemCount` items. */
  async fill(source: TableSource, itemCount: number): Promise<void> {
    const { TableId } = await this.#untilActive();
    using progress = this.#context.progress("importing");
    await using batches = batchesOf(source);
    await inParallel(batchesInFlight, async (_, stop) => {
      for (let next = await batches.next(); !next.done; next = await batches.next()) {
        stop.throwIfAborted();
        await this.#write(next.value);
        this.writtenCount += next.value.length;
        progress.count(this.writtenCount, "items", itemCount);
      }
    });
    if (this.writtenCount !== itemCount) {
      throw new CommandError(exitCodes.invalidInput, "the input has changed since it was checked");
    }
    const table = await describeTable(this.#cluster, this.name);
    const mayExpire = expiryAttributeOf(await timeToLiveOf(this.#cluster, this.name)) !== undefined;
    if (table.TableId !== TableId || (!mayExpire && (table.ItemCount ?? 0) < itemCount)) {
      throw new CommandError(exitCodes.error, "somebody has deleted items during the import");
    }
  }

  /** What would have refused items, removed them or recorded each, had it been there earlier. */
  async finish(definition: Definition, lateIndexes: ReadonlySet<string>): Promise<void> {
    const { Table: table, TimeToLiveDescription } = definition;
    const { StreamSpecification, DeletionProtectionEnabled } = table;
    const changes = [
      ...lateIndexes.values().map((name) => indexCreationOf(table, name)),
      ...(StreamSpecification?.StreamEnabled === true ? [{ StreamSpecification }] : []),
      ...(DeletionProtectionEnabled === true ? [{ DeletionProtectionEnabled }] : []),
    ];
    for (const change of changes) {
      await this.#cluster.callOnce("UpdateTable", { TableName: this.name, ...change });
      await this.#untilActive();
    }
    const AttributeName = expiryAttributeOf(TimeToLiveDescription);
    if (AttributeName !== undefined) {
      const TimeToLiveSpecification = { Enabled: true, AttributeName };
      const input = { TableName: this.name, TimeToLiveSpecification };
      await this.#cluster.callOnce("UpdateTimeToLive", input);
    }
  }

  async #write(items: readonly unknown[]): Promise<void> {
    const RequestItems = { [this.name]: items.map((Item) => ({ PutRequest: { Item } })) };
    const { UnprocessedItems = {} } = await this.#cluster.call<{ UnprocessedItems?: Json }>(
      "BatchWriteItem",
      { RequestItems },
    );
    // A member writes all of a batch or nothing.
    if (Object.keys(UnprocessedItems).length > 0) {
      throw new CommandError(exitCodes.error, "the cluster has left items of a batch unwritten");
    }
  }

  async #untilActive(): Promise<Description> {
    using progress = this.#context.progress("importing");
    for (;;) {
      const table = await describeTable(this.#cluster, this.name);
      if (isActive(table)) {
        return table;
      }
      progress.note("waits for the table and its indexes");
      await sleep(pollMs);
    }
  }
}

async function* batchesOf(source: TableSource): AsyncGenerator<readonly unknown[], void> {
  let [batch, batchLength] = [[] as unknown[], 0];
  for await (const { item, length } of source.items()) {
    const isFull = batch.length === batchItemsMax || batchLength + length > batchLengthTarget;
    if (isFull && batch.length > 0) {
      yield batch;
      [batch, batchLength] = [[], 0];
    }
    batch.push(item);
    batchLength += length;
  }
  if (batch.length > 0) {
    yield batch;
  }
}
