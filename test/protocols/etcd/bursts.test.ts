// Large writes queue for memory, and replies that exceeded the budget are rebuilt.

import { beforeEach, describe, expect, test, vi } from "vitest";
import { fromUtf8, QuorateError, utf8 } from "../../../src/base/index.ts";
import { Compare, DeleteRangeRequest, PutRequest, RangeRequest } from "../../../src/wire/index.ts";
import { RangeStreamResponse, type RequestOp, TxnRequest } from "../../../src/wire/index.ts";
import { FakeCall, handlerOf, joined, makeWorld, settled, type World } from "./harness.ts";

const key = utf8("key");
const putOp = (sizeBytes: number): RequestOp => ({
  request: {
    kind: "requestPut",
    value: PutRequest.create({ key, value: new Uint8Array(sizeBytes) }),
  },
});
const getOp = (name = key): RequestOp => ({
  request: { kind: "requestRange", value: RangeRequest.create({ key: name }) },
});
const putOf = (fields: Partial<PutRequest>) =>
  PutRequest.encode(PutRequest.create({ key, ...fields }));
const txnOf = (fields: Partial<TxnRequest>) => TxnRequest.encode(TxnRequest.create(fields));
let world: World;

beforeEach(() => {
  world = makeWorld();
});

async function ask(
  method: string,
  request: Uint8Array,
  call = new FakeCall(""),
): Promise<Uint8Array> {
  const handler = handlerOf(world.api, `/etcdserverpb.KV/${method}`);
  return joined(handler.kind === "unary" ? await handler.handle(request, call) : []);
}

describe.for([
  ["Put", putOf({ value: new Uint8Array(1_000_000) })],
  ["Txn", txnOf({ success: [putOp(1_000_000)] })],
] as const)("of a burst of %s", ([method, request]) => {
  /** Nothing is applied before `open`. */
  async function burst(count: number) {
    const latch = Promise.withResolvers<void>();
    const apply = world.node.propose.bind(world.node);
    const propose = vi
      .spyOn(world.node, "propose")
      .mockImplementation((kind, bytes) => latch.promise.then(() => apply(kind, bytes)));
    const calls = Array.from({ length: count }, () => new FakeCall(""));
    const errors: string[] = [];
    const replies = calls.map((call) =>
      ask(method, request, call).catch(({ message }: Error) => errors.push(message)),
    );
    await settled();
    const open = async (): Promise<void> => {
      latch.resolve();
      await Promise.all(replies);
    };
    return { propose, calls, errors, open };
  }

  test("8 MiB are proposed, 128 MiB wait, and the rest is refused", async () => {
    const { propose, errors, open } = await burst(150);
    expect(propose).toHaveBeenCalledTimes(9);
    expect(errors).toEqual(Array(6).fill("etcdserver: too many requests"));
    await open();
    expect([propose.mock.calls.length, errors.length]).toEqual([144, 6]);
  });

  test("none holds up a small write or a large read", async () => {
    const { propose } = await burst(20);
    void ask("Put", putOf({}));
    await ask("Txn", txnOf({ success: [getOp(new Uint8Array(10_000))] }));
    expect(propose).toHaveBeenCalledTimes(10);
  });

  test("none runs if cancelled or refused after 20 s, and their capacity is freed", async () => {
    const { propose, calls, errors, open } = await burst(144);
    calls[20]!.cancel();
    world.clock.advance(19_999);
    await settled();
    expect(errors).toEqual(["context canceled"]);
    world.clock.advance(1);
    const later = ask(method, request);
    await open();
    await later;
    expect([propose.mock.calls.length, errors.length]).toEqual([10, 135]);
  });

  test("those that fail free their capacity too", async () => {
    const { propose, errors, open } = await burst(40);
    propose.mockImplementation(() => {
      throw new QuorateError("stopped");
    });
    await open();
    expect(errors).toHaveLength(31);
  });
});

describe.for([
  ["Put", putOf({ prevKv: true })],
  ["DeleteRange", DeleteRangeRequest.encode({ key, rangeEnd: utf8("l"), prevKv: true })],
] as const)("the previous pairs of %s", ([method, request]) => {
  async function write() {
    await ask("Put", putOf({ value: utf8("old") }));
    await ask("Put", putOf({ key: utf8("key 2") }));
    const call = new FakeCall("");
    return { call, reply: await ask(method, request, call) };
  }

  test("are read again, as often as needed, without another write", async () => {
    const { call, reply } = await write();
    await ask("Put", putOf({ value: utf8("newer") }));
    expect(joined(await call.repeat!())).toEqual(reply);
    expect(joined(await call.repeat!())).toEqual(reply);
    expect(world.node.proposed).toHaveLength(4);
  });

  test("give no error after which a client would write again", async () => {
    const { call } = await write();
    vi.spyOn(world.node, "read").mockRejectedValue(new QuorateError("invalidAuthToken"));
    await expect(call.repeat!()).rejects.toMatchObject({ status: 8 });
  });
});

test("a transaction is repeated only until it has written, however deep", async () => {
  const isNew = Compare.create({ key, targetUnion: { kind: "version", value: 0 } });
  const value = TxnRequest.create({
    compare: [isNew],
    success: [getOp()],
    failure: [getOp(), putOp(1)],
  });
  const call = new FakeCall("");
  await ask("Txn", txnOf({ success: [{ request: { kind: "requestTxn", value } }] }), call);
  await ask("Put", putOf({}));
  await call.repeat!();
  expect(call.repeat).toBeUndefined();
});

test("a transaction that only reads is repeated", async () => {
  const call = new FakeCall("");
  await ask("Put", putOf({}));
  const reply = await ask("Txn", txnOf({ success: [getOp()] }), call);
  expect(joined(await call.repeat!())).toEqual(reply);
});

describe("RangeStream", () => {
  const names = Array.from({ length: 40 }, (_, i) => `k${10 + i}`);

  beforeEach(async () => {
    for (const name of names) {
      await ask("Put", putOf({ key: utf8(name), value: new Uint8Array(10_000) }));
    }
  });

  function open(limit = 0) {
    const stream = world.stream("/etcdserverpb.KV/RangeStream");
    stream.writesUntilFull = 1;
    stream.send(
      RangeRequest.encode(RangeRequest.create({ key: utf8("k"), rangeEnd: utf8("l"), limit })),
    );
    return stream;
  }

  test("has smaller chunks while many are open", async () => {
    const many = Array.from({ length: 1_000 }, () => open());
    await settled();
    many.forEach((stream) => stream.cancel());
    await settled();
    const alone = open();
    await settled();
    expect(many.at(-1)?.written[0]?.length).toBeLessThan(30_000);
    expect(alone.written[0]?.length).toBeGreaterThan(100_000);
  });

  test.for([0, 25])(
    "with limit %i reads each chunk again that had no room, as it was",
    async (limit) => {
      // Capacity for an answer to `onDrain`, for the chunk, and after it. Then none for the next
      // chunk.
      let roomCount = 0;
      const stream = Object.assign(open(limit), { hasCapacity: () => roomCount-- > 0 });
      await settled();
      await ask(
        "DeleteRange",
        DeleteRangeRequest.encode({ key: utf8("k"), rangeEnd: utf8("l"), prevKv: false }),
      );
      for (let round = 0; stream.ended === undefined; round++) {
        expect(stream.written).toHaveLength(round);
        roomCount = 3;
        stream.drain();
        await settled();
      }
      const chunks = stream.written.map(
        (bytes) => RangeStreamResponse.decode(bytes).rangeResponse!,
      );
      expect(chunks.flatMap(({ kvs }) => kvs.map((pair) => fromUtf8(pair.key)))).toEqual(
        names.slice(0, limit || 40),
      );
      expect(chunks.at(-1)).toMatchObject({ count: 40, more: limit > 0, header: { revision: 41 } });
    },
  );
});

test("a turn of the event loop reads pieces of only some long ranges", async () => {
  for (let i = 0; i < 2_100; i++) {
    world.node.store.put(utf8(`key${i}`), key, 0n);
  }
  world.node.commit();
  const due: (() => void)[] = [];
  vi.spyOn(world.clock, "soon").mockImplementation((callback) => void due.push(callback));
  const request = RangeRequest.create({ key, rangeEnd: utf8("z"), minModRevision: 1, limit: 1 });
  let answered = 0;
  const all = Array.from({ length: 40 }, () =>
    ask("Range", RangeRequest.encode(request)).then(() => answered++),
  );
  await settled();
  const read = vi.spyOn(world.node, "read");
  while (answered < all.length) {
    read.mockClear();
    due.splice(0).forEach((callback) => callback());
    await settled();
    expect(read.mock.calls.length).toBeLessThanOrEqual(10);
  }
});
