// Maintenance.Snapshot stops work for clients that disconnect and retry.

import { expect, test } from "vitest";
import { backupsMax } from "../../../src/protocols/etcd/admin/snapshot.ts";
import type { Caller } from "../../../src/base/index.ts";
import type { Backup } from "../../../src/node/handle.ts";
import { FakeNode } from "./fake-node.ts";
import { FakeStream, handlerOf, makeWorld, settled } from "./harness.ts";

/** Makes backups until it is told to give up or to go on. */
class SlowNode extends FakeNode {
  making = 0;
  begun = 0;
  readonly done: (() => void)[] = [];

  override async backup(caller: Caller, version: string, signal: AbortSignal): Promise<Backup> {
    this.making++;
    this.begun++;
    try {
      await new Promise<void>((resolve, reject) => {
        this.done.push(resolve);
        signal.addEventListener("abort", () => reject(signal.reason));
      });
    } finally {
      this.making--;
    }
    return super.backup(caller, version, signal);
  }
}

test("few are made at a time, and none for clients that have gone", async () => {
  const node = new SlowNode();
  const path = "/etcdserverpb.Maintenance/Snapshot";
  const handler = handlerOf(makeWorld({ handle: node }).api, path);
  let running = 0;
  const ask = (): FakeStream => {
    const call = new FakeStream(path);
    running++;
    const work = handler.kind === "stream" ? handler.handle(call) : undefined;
    void Promise.resolve(work).then(() => running--);
    call.send(new Uint8Array(0));
    return call;
  };
  const finish = async (): Promise<void> => {
    for (const done of node.done.splice(0)) {
      done();
    }
    await settled();
  };

  const gone = Array.from({ length: 60 }, ask);
  await settled();
  expect([node.making, running]).toEqual([backupsMax, 60]);
  for (const call of gone) {
    call.cancel();
  }
  await settled();
  expect([node.making, node.begun, running]).toEqual([0, backupsMax, 0]);

  const calls = Array.from({ length: backupsMax + 1 }, ask);
  await settled();
  expect(node.making).toBe(backupsMax);
  await finish();
  expect(calls.filter(({ ended }) => ended === null)).toHaveLength(backupsMax);
  await finish();
  expect(calls.every(({ ended }) => ended === null)).toBe(true);
});
