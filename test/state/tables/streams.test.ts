// How long streams and their records live, and what readers are told of those that are gone.

import { expect, test } from "vitest";
import { nobody } from "../../../src/base/index.ts";
import type { RequestContext } from "../../../src/protocols/dynamodb/context.ts";
import type { TablesRead } from "../../../src/protocols/dynamodb/executor.ts";
import { streamOperations } from "../../../src/protocols/dynamodb/operations/streams/index.ts";
import { shardIdOf } from "../../../src/protocols/dynamodb/operations/streams/positions.ts";
import { streamArn } from "../../../src/protocols/dynamodb/resource-arns.ts";
import { type Stream, streams } from "../../../src/state/tables/index.ts";
import { dayMs, HistoryWorld, hourMs } from "./history-world.ts";

const name = "events";

interface Page {
  readonly Records: { dynamodb: { Keys: { id: { S: string } }; SequenceNumber: string } }[];
  readonly NextShardIterator?: string;
}

class World extends HistoryWorld {
  readonly stream: Stream;

  constructor() {
    super();
    this.create(name, { streamViewType: "KEYS_ONLY" });
    this.stream = streams.list(this.store, name, 1)[0] as Stream;
  }

  /** The API's handler, reading this store at this time. */
  #call(operation: string, input: Record<string, unknown>): unknown {
    const read = (_caller: unknown, _names: unknown, run: TablesRead<unknown>) =>
      run(this.store, this.clockMs);
    const context = { executor: { read }, caller: nobody, region: "local" };
    return streamOperations[operation]?.(input, context as unknown as RequestContext);
  }

  iterator(ShardIteratorType: string, SequenceNumber?: string): string {
    const StreamArn = streamArn("local", name, this.stream.createdUnixMs);
    const input = { StreamArn, ShardId: shardIdOf(this.stream), ShardIteratorType, SequenceNumber };
    return (this.#call("GetShardIterator", input) as { ShardIterator: string }).ShardIterator;
  }

  page(ShardIterator = this.iterator("TRIM_HORIZON")): Page {
    return JSON.parse(String(this.#call("GetRecords", { ShardIterator }))) as Page;
  }

  ids(iterator?: string): string[] {
    return this.page(iterator).Records.map(({ dynamodb }) => dynamodb.Keys.id.S);
  }
}

test("a table without stream, backup or recovery writes nothing for them", () => {
  const world = new HistoryWorld();
  world.create(name);
  world.write(name, "a", "text");
  const kinds = ["stream", "streamRecord", "beforeImage", "historyOrder", "job"] as const;
  expect(kinds.filter((kind) => world.count(kind) > 0)).toEqual([]);
});

test("records are trimmed after a day, and a reader who has missed some is told", () => {
  const world = new World();
  for (let id = 0; id < 600; id++) {
    world.write(name, `old${id}`, "text");
  }
  const numbers = world.page().Records.map(({ dynamodb }) => dynamodb.SequenceNumber);
  world.settle(hourMs);
  world.write(name, "new", "text");
  world.settle(dayMs - hourMs - 1);
  expect(world.ids()).toHaveLength(601);
  const [oldest, first] = [
    world.iterator("TRIM_HORIZON"),
    world.iterator("AT_SEQUENCE_NUMBER", numbers[0]),
  ];
  world.settle(60_000);
  expect(world.ids(oldest)).toEqual(["new"]);
  expect(world.ids(world.iterator("AFTER_SEQUENCE_NUMBER", numbers.at(-1)))).toEqual(["new"]);
  expect(() => world.page(first)).toThrow("past the oldest");
  expect(() => world.iterator("AT_SEQUENCE_NUMBER", numbers.at(-1))).toThrow("past the oldest");
  world.settle(hourMs);
  expect(world.ids()).toEqual([]);
});

test("an iterator lasts fifteen minutes", () => {
  const world = new World();
  const iterator = world.iterator("LATEST");
  world.settle(hourMs / 4);
  const { NextShardIterator } = world.page(iterator);
  world.settle(1);
  expect(() => world.page(iterator)).toThrow("Iterator expired");
  expect(world.ids(NextShardIterator)).toEqual([]);
});

test("the stream of a deleted table stays for a day, and then leaves nothing behind", () => {
  const world = new World();
  world.write(name, "a", "text");
  world.settle(hourMs);
  world.delete(name);
  world.settle(hourMs);
  expect(world.ids()).toEqual(["a"]);
  expect(world.page().NextShardIterator).toBeUndefined();
  world.settle(dayMs - hourMs - 1);
  expect(world.ids()).toEqual([]);
  world.settle(60_000);
  expect(() => world.ids()).toThrow("Stream does not exist");
  expect([world.count("stream"), world.count("streamRecord"), world.count("job")]).toEqual([
    0, 0, 0,
  ]);
});

test("streams and records keep their order when the date is set back", () => {
  const world = new World();
  world.write(name, "a", "text");
  world.dateOffsetMs -= hourMs;
  world.write(name, "b", "text");
  world.delete(name);
  world.create(name, { streamViewType: "NEW_IMAGE" });
  expect(world.ids()).toEqual(["a", "b"]);
  const listed = streams.list(world.store, name, 10);
  expect(listed.map(({ viewType }) => viewType)).toEqual(["NEW_IMAGE", "KEYS_ONLY"]);
});
