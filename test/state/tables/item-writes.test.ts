// Logged writes on a data store: what they keep in step with an item, and what they refuse.

import { describe, expect, test } from "vitest";
import { DecodeError, SeededRng, utf8 } from "../../../src/base/index.ts";
import {
  type Action,
  type ActionResult,
  type AttributeValue,
  decodeWrites,
  encodeWrites,
  expireTokens,
  expiryPrefixOf,
  type Item,
  type ItemWrite,
  ItemWriter,
  pickAttributes,
  prefixOf,
  putTable,
  rangeOfPrefix,
  readCounts,
  readItem,
  recordKey,
  type SecondaryIndex,
  StoredItem,
  sumOf,
  TableError,
  type TableSchema,
  tokenLifetimeMs,
  WriteExecutor,
} from "../../../src/state/tables/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { TypeWorld } from "../keyspace/type-world.ts";

const id = { name: "id", type: "S" } as const;
const line = { name: "line", type: "N" } as const;
const color = { name: "color", type: "S" } as const;
const rank = { name: "rank", type: "N" } as const;

function indexOf(number: number, own: Partial<SecondaryIndex>): SecondaryIndex {
  return {
    id: number,
    name: `index${number}`,
    kind: "global",
    partitionKey: [color],
    sortKey: [],
    projection: { type: "ALL", nonKeyAttributes: [] },
    state: "active",
    capacity: {},
    ...own,
  };
}

const orders: TableSchema = {
  id: 1,
  name: "orders",
  uuid: "",
  createdUnixMs: 0,
  partitionKey: [id],
  sortKey: [line],
  indexes: [
    indexOf(2, {}),
    indexOf(3, {
      kind: "local",
      partitionKey: [id],
      sortKey: [rank],
      projection: { type: "KEYS_ONLY", nonKeyAttributes: [] },
    }),
    indexOf(4, {
      partitionKey: [color, rank],
      sortKey: [line, id],
      projection: { type: "INCLUDE", nonKeyAttributes: ["note"] },
    }),
  ],
  vectorIndexes: [],
  timeToLive: { id: 5, attribute: "rank" },
  settings: { capacity: {}, isProtected: false },
};

class World {
  readonly store = new TypeWorld().store;
  clockMs = 0;

  constructor(table: TableSchema = orders) {
    this.define(table);
  }

  get now() {
    return { clockMs: this.clockMs, unixMs: this.clockMs };
  }

  define(table: TableSchema): void {
    this.store.transact((transaction) => putTable(transaction, table));
  }

  /** As one entry of the log. */
  apply(...writes: ItemWrite[]): (readonly ActionResult[] | TableError)[] {
    return this.store.transact((transaction) => {
      const executor = new WriteExecutor(transaction, this.now);
      const outcomes = decodeWrites(encodeWrites(writes)).map((write) => executor.execute(write));
      executor.flush();
      return outcomes;
    });
  }

  rows(prefix: Uint8Array) {
    const { start, end } = rangeOfPrefix(prefix);
    return this.store.rows(start, end, 10_000, false);
  }

  items(index?: SecondaryIndex): StoredItem[] {
    return this.rows(prefixOf(orders, index)).map(({ value }) => StoredItem.fromRecord(value));
  }
}

const keyOf = (name: string, number = 1): Item => ({ id: { S: name }, line: { N: `${number}` } });
const single = (action: Action): ItemWrite => ({ kind: "single", actions: [action] });

function put(item: Item): Action {
  return { kind: "put", table: "orders", item: StoredItem.of(item) };
}

function set(key: Item, name: string, value: AttributeValue): Action {
  const term = { kind: "value", value } as const;
  return { kind: "update", table: "orders", key, update: [{ kind: "SET", path: [name], term }] };
}

function randomWrite(rng: SeededRng): ItemWrite {
  const attribute = (): [string, AttributeValue] => {
    const name = ["color", "rank", "note", "other"][rng.below(4)] as string;
    const isNumber = (name === "rank") !== (rng.below(12) === 0);
    return [name, isNumber ? { N: `${1 + rng.below(3)}` } : { S: "x".repeat(rng.below(4)) }];
  };
  const action = (): Action => {
    const key = keyOf(`k${rng.below(4)}`, rng.below(4));
    const choices: Action[] = [
      put({ ...key, ...Object.fromEntries([attribute(), attribute(), attribute()]) }),
      set(key, ...attribute()),
      set(key, ...attribute()),
      {
        kind: "update",
        table: "orders",
        key,
        update: [{ kind: "REMOVE", path: [attribute()[0]] }],
      },
      { kind: "delete", table: "orders", key },
    ];
    return choices[rng.below(choices.length)] as Action;
  };
  return rng.below(4) === 0
    ? { kind: "transaction", actions: [action(), action()] }
    : single(action());
}

function expectCounts(world: World, index?: SecondaryIndex): void {
  const items = world.items(index);
  expect(readCounts(world.store, orders.id, index?.id)).toMatchObject({
    itemCount: items.length,
    sizeBytes: sumOf(items, ({ sizeBytes }) => sizeBytes),
  });
}

function expectIndexEqualsTable(world: World, index: SecondaryIndex): void {
  const own = [...index.partitionKey, ...index.sortKey];
  const { type, nonKeyAttributes } = index.projection;
  const names = ["id", "line", ...own.map(({ name }) => name), ...nonKeyAttributes];
  const textOf = (item: Item): string =>
    JSON.stringify(item, [...names, "color", "rank", "note", "other", "S", "N"]);
  const expected = world
    .items()
    .map(({ item }) => item)
    .filter((item) =>
      own.every((key) => Boolean((item[key.name] as Record<string, string>)?.[key.type])),
    )
    .map((item) => textOf(type === "ALL" ? item : pickAttributes(item, names)));
  expect(
    world
      .items(index)
      .map(({ item }) => textOf(item))
      .sort(),
  ).toEqual(expected.sort());
  expectCounts(world, index);
}

describe("the write path", () => {
  test("keeps indexes, expiry and counts equal to the table", () => {
    const rng = new SeededRng(chosenSeed());
    const world = new World();
    for (let round = 0; round < 150; round++) {
      world.apply(randomWrite(rng), randomWrite(rng), randomWrite(rng));
      orders.indexes.forEach((index) => expectIndexEqualsTable(world, index));
      expectCounts(world);
      const expiring = world.items().filter(({ item }) => "rank" in item);
      expect(world.rows(expiryPrefixOf(orders.id, 5))).toHaveLength(expiring.length);
    }
  });

  test("completes an index that is built between writes", () => {
    const rng = new SeededRng(chosenSeed());
    const world = new World({ ...orders, indexes: [] });
    world.apply(...Array.from({ length: 100 }, () => randomWrite(rng)));
    const indexes = orders.indexes.map((index) => ({ ...index, state: "backfilling" as const }));
    const table = { ...orders, indexes };
    world.define(table);
    for (const { key } of world.rows(prefixOf(table))) {
      world.apply(randomWrite(rng), randomWrite(rng));
      world.store.transact((transaction) => {
        const writer = new ItemWriter(transaction, world.now);
        const record = transaction.value(key);
        for (const index of record === undefined ? [] : indexes) {
          writer.addToIndex(table, index, key, StoredItem.fromRecord(record as Uint8Array));
        }
        writer.flush();
      });
    }
    indexes.forEach((index) => expectIndexEqualsTable(world, index));
  });

  test("leaves nothing of a write that is refused, and keeps the others of its entry", () => {
    const world = new World();
    const bad = put({ ...keyOf("b"), color: { N: "1" } });
    const [batch, transaction, gone, good] = world.apply(
      { kind: "batch", actions: [put(keyOf("a")), bad] },
      { kind: "transaction", actions: [put(keyOf("a")), bad] },
      single({ ...put(keyOf("a")), tableId: 9 }),
      single(put(keyOf("c"))),
    );
    expect(batch).toMatchObject({ type: "ValidationException" });
    expect(transaction).toMatchObject({
      extra: { CancellationReasons: [{ Code: "None" }, { Code: "ValidationError" }] },
    });
    expect(gone).toMatchObject({ type: "ResourceNotFoundException" });
    expect(good).not.toBeInstanceOf(TableError);
    expect(world.items().map(({ item }) => item)).toEqual([keyOf("c")]);
  });
});

describe("an idempotency token", () => {
  const one = { N: "1" };
  const add = (digest: string): ItemWrite => ({
    kind: "transaction",
    token: { text: "token", digest },
    actions: [
      {
        kind: "update",
        table: "orders",
        key: keyOf("a"),
        update: [{ kind: "ADD", path: ["n"], value: one }],
      },
    ],
  });
  const sumIn = (world: World) => readItem(world.store, orders, keyOf("a"))?.item["n"];
  const sweep = (world: World) =>
    world.store.transact((transaction) =>
      expireTokens(transaction, { id: 0, state: undefined }, world.now),
    );

  test("is honoured once, also within one entry", () => {
    const world = new World();
    expect(world.apply(add("x"), add("x"), add("y"))).toMatchObject([
      [{ isReplay: false }],
      [{ isReplay: true }],
      { type: "IdempotentParameterMismatchException" },
    ]);
    expect(sumIn(world)).toEqual(one);
  });

  test("is free after ten minutes, and the sweep spares its new use", () => {
    const world = new World();
    world.apply(add("x"));
    world.clockMs = tokenLifetimeMs;
    world.apply(add("y"));
    expect(sweep(world)?.dueMs).toBeGreaterThan(world.clockMs);
    world.apply(add("y"));
    expect(sumIn(world)).toEqual({ N: "2" });
    world.clockMs += tokenLifetimeMs;
    expect(sweep(world)).toBeUndefined();
    expect([...world.rows(recordKey("token")), ...world.rows(recordKey("tokenExpiry"))]).toEqual(
      [],
    );
  });
});

describe("the log's form of writes", () => {
  test("holds a value once, however often it is used", () => {
    const value = { M: { shared: { S: "v".repeat(10_000) }, value: { NULL: true } } } as const;
    const operand = { kind: "path", path: ["n".repeat(10_000), 0] } as const;
    const list = Array.from({ length: 50 }, () => [
      operand,
      { kind: "value", value } as const,
    ]).flat();
    const condition = { kind: "in", operand, list } as const;
    const bytes = encodeWrites([
      single({ kind: "check", table: "orders", key: keyOf("a"), condition }),
    ]);
    expect(bytes.length).toBeLessThan(30_000);
    expect(decodeWrites(bytes)[0]?.actions[0]?.condition).toEqual(condition);
  });

  test("is refused if it is cut short or of an unknown kind", () => {
    const bytes = encodeWrites([single(put(keyOf("a")))]);
    for (let length = 0; length < bytes.length; length++) {
      expect(() => decodeWrites(bytes.subarray(0, length))).toThrow(DecodeError);
    }
    const unknown = single({ ...put(keyOf("a")), kind: "merge" } as unknown as Action);
    expect(() => decodeWrites(encodeWrites([unknown]))).toThrow(DecodeError);
    expect(() => decodeWrites(utf8("\x02{}"))).toThrow(DecodeError);
  });
});
