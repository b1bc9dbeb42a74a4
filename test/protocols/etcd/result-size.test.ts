// Requests that would return very much in one go are refused before they are proposed.

import { beforeAll, expect, it } from "vitest";
import { emptyBytes, utf8 } from "../../../src/base/index.ts";
import { parseSimpleToken } from "../../../src/admission/auth/simple-token.ts";
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  RangeRequest,
  type RequestOp,
  TxnRequest,
  TxnResponse,
} from "../../../src/wire/index.ts";
import { makeWorld, type World } from "./harness.ts";

const keys = { key: utf8("k"), rangeEnd: utf8("l") };
const refusal = { status: 8, message: expect.stringContaining("67108864 bytes at most") };
let world: World;

beforeAll(() => {
  world = makeWorld();
  // 65 pairs of a mebibyte.
  const value = new Uint8Array(1024 * 1024);
  for (let n = 0; n < 65; n++) {
    world.node.store.put(utf8(`k${100 + n}`), value, 0n);
  }
  world.node.commit();
});

function rangeOp(request: Partial<RangeRequest>): RequestOp {
  return {
    request: { kind: "requestRange", value: RangeRequest.create({ ...keys, ...request }) },
  };
}

function deleteOp(request: Partial<DeleteRangeRequest>): RequestOp {
  return { request: { kind: "requestDeleteRange", value: DeleteRangeRequest.create(request) } };
}

async function txn(...failure: RequestOp[]): Promise<TxnResponse> {
  // The branch that is not taken counts too: which one is, applying decides.
  const bytes = TxnRequest.encode({ compare: [], success: [], failure });
  return TxnResponse.decode(await world.call("/etcdserverpb.KV/Txn", bytes));
}

it("refuses transactions that return too much, nested or in sum", async () => {
  const other = deleteOp({ key: utf8("other") });
  const half = rangeOp({ limit: 33 });
  const nested: RequestOp = {
    request: { kind: "requestTxn", value: { compare: [], success: [half], failure: [] } },
  };
  await expect(txn(other, rangeOp({}))).rejects.toMatchObject(refusal);
  await expect(txn(rangeOp({}))).rejects.toMatchObject(refusal);
  await expect(txn(half, nested)).rejects.toMatchObject(refusal);
  await expect(txn(deleteOp({ ...keys, prevKv: true }))).rejects.toMatchObject(refusal);
  expect(world.node.proposed).toEqual([]);
});

it("lets pass what returns little of much", async () => {
  await txn(deleteOp({ key: utf8("other") }), rangeOp({ limit: 33 }));
  await txn(rangeOp({ keysOnly: true }), rangeOp({ countOnly: true }));
  await txn(deleteOp(keys));
  expect(world.node.proposed).toHaveLength(2);
});

it("refuses a DeleteRange that returns too much, and does it without the pairs", async () => {
  const remove = async (prevKv: boolean): Promise<number> => {
    const bytes = DeleteRangeRequest.encode({ ...keys, prevKv });
    const reply = await world.call("/etcdserverpb.KV/DeleteRange", bytes);
    return DeleteRangeResponse.decode(reply).deleted;
  };
  await expect(remove(true)).rejects.toMatchObject(refusal);
  expect(await remove(false)).toBe(65);
});

it("tells a user who may not read the keys only that", async () => {
  const { node } = world;
  const token = "abcdefghijklmnop.1";
  node.auth.addUser("root", emptyBytes, false);
  node.auth.grantRole("root", "root");
  node.auth.addUser("user", emptyBytes, false);
  node.auth.enable();
  node.auth.issueToken("user", parseSimpleToken(token)?.stored ?? "", node.auth.revision);
  node.proposed.length = 0;
  node.reads.length = 0;
  for (const limit of [1, 0]) {
    const success = [rangeOp({ limit })];
    const bytes = TxnRequest.encode({ compare: [], success, failure: [] });
    const refused = world.call("/etcdserverpb.KV/Txn", bytes, { token });
    await expect(refused).rejects.toMatchObject({ code: "permissionDenied" });
  }
  expect(node.proposed).toEqual([]);
  // The state here may be older than the user's permissions.
  expect(node.reads).toEqual([false, true, false, true]);
});
