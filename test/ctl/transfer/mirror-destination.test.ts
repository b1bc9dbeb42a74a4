// What a mirror writes: everything, in the order of its revisions, in transactions of bounded size.

import { expect, onTestFinished, test, vi } from "vitest";
import { Destination } from "../../../src/ctl/transfer/mirror/mirror-destination.ts";
import {
  type Client,
  connect,
  PermissionDeniedError,
  TooManyRequestsError,
  UnavailableError,
} from "../../../src/client/transport/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { PutRequest } from "../../../src/wire/index.ts";
import type { RequestOp } from "../../../src/wire/index.ts";

const maxTxnOps = 128;

function putOf(name: string, value = name): RequestOp {
  const key = Buffer.from(name);
  return {
    request: { kind: "requestPut", value: PutRequest.create({ key, value: Buffer.from(value) }) },
  };
}

/** A destination that keeps the transactions it is sent. */
function recording() {
  const sent: RequestOp[][] = [];
  const client = {
    txn: ({ success }: { readonly success: RequestOp[] }) =>
      Promise.resolve({ succeeded: sent.push(success) > 0 }),
  } as unknown as Client;
  const { signal } = new AbortController();
  return { sent, destination: new Destination(client, { maxTxnOps, signal, tell: () => {} }) };
}

test("a revision with more changes than a call takes arguments is written whole", async () => {
  const { sent, destination } = recording();
  const group = Array.from({ length: 200_000 }, (_, i) => putOf(`k${i}`));
  await destination.applyAll([group]);
  expect(sent.flat()).toEqual(group);
  expect(Math.max(...sent.map(({ length }) => length))).toBe(maxTxnOps);
  expect(destination.count).toBe(group.length);
});

test("small revisions share a transaction unless they are of the same key", async () => {
  const { sent, destination } = recording();
  await destination.applyAll([[putOf("a")], [putOf("b")], [putOf("a")], [putOf("c")]]);
  expect(sent.map(({ length }) => length)).toEqual([2, 2]);
});

async function onMember() {
  const node = await startNode({ memory: true });
  const client = connect({ endpoints: [node.clientUrl] });
  onTestFinished(() => {
    client.close();
    return node.close();
  });
  const { signal } = new AbortController();
  const destination = new Destination(client, { maxTxnOps, signal, tell: () => {} });
  return {
    send: client.txn.bind(client),
    txn: vi.spyOn(client, "txn"),
    write: (value: string) => destination.putAll([putOf("a", value)]),
    read: async () =>
      Buffer.from((await client.range({ key: Buffer.from("a") })).kvs[0]?.value ?? []).toString(),
  };
}

test("a transaction that was given up and arrives late overwrites nothing", async () => {
  const { send, txn, write, read } = await onMember();
  txn.mockRejectedValueOnce(new UnavailableError("no answer"));
  await write("old");
  await write("new");
  await send(txn.mock.calls[0]?.[0] ?? {});
  expect(await read()).toBe("new");
});

test("a key that others keep changing is written all the same", async () => {
  const { send, txn, write, read } = await onMember();
  txn.mockImplementation((request) => send({ success: [putOf("a")] }).then(() => send(request)));
  await write("mirrored");
  expect(await read()).toBe("mirrored");
});

test("an overloaded destination is waited for", async () => {
  const { txn, write, read } = await onMember();
  txn.mockRejectedValueOnce(new TooManyRequestsError());
  await write("mirrored");
  expect(await read()).toBe("mirrored");
});

test("the right to write is enough", async () => {
  const { send, txn, write, read } = await onMember();
  txn.mockImplementation((request) =>
    request.compare?.length ? Promise.reject(new PermissionDeniedError()) : send(request),
  );
  await write("first");
  await write("second");
  expect([await read(), txn.mock.calls.length]).toEqual(["second", 3]);
});
