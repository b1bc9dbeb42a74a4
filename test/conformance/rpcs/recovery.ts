// quoratepb.Recovery, one case an RPC.

import { status } from "@grpc/grpc-js";
import { expect } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import * as wire from "../../../src/wire/index.ts";
import { askMemcached } from "../../support/memcached.ts";
import { expectRefused } from "../raw-client.ts";
import { farRevision, type RpcCases, type Scene } from "./scene.ts";

const missing = "etcdserver: the trash has no such entry";

function memcached({ at }: Scene, lines: string): Promise<string> {
  return askMemcached(Number(at.endpoint.split(":")[1]), lines);
}

async function flushed(scene: Scene): Promise<wire.TrashItem> {
  await memcached(scene, `flush_all\r\nset ${scene.prefix} 0 0 1\r\nv\r\nflush_all`);
  return (await scene.client.call("trashList")).items.at(-1) as wire.TrashItem;
}

export const recoveryCases: RpcCases = {
  "/quoratepb.Recovery/TrashList": async (scene) => {
    expect(await flushed(scene)).toMatchObject({ command: "flush_all", databases: [16], count: 1 });
  },
  "/quoratepb.Recovery/TrashRestore": async (scene) => {
    const { id } = await flushed(scene);
    await scene.client.call("trashRestore", { id });
    expect(await memcached(scene, `mg ${scene.prefix} v`)).toBe("VA 1\r\nv\r\n");
    await expectRefused(scene.client.call("trashRestore", { id }), status.NOT_FOUND, missing);
  },
  "/quoratepb.Recovery/TrashDelete": async (scene) => {
    const { id } = await flushed(scene);
    await scene.client.call("trashDelete", { id });
    await expectRefused(scene.client.call("trashDelete", { id }), status.NOT_FOUND, missing);
  },
  "/quoratepb.Recovery/RevisionTimes": async ({ client, prefix }) => {
    const beforeSeconds = Math.floor(Date.now() / 1_000);
    const revision = (await client.call("put", { key: utf8(prefix) })).header?.revision ?? 0;
    const told = await client.call("revisionTimes", { revisions: [revision, farRevision] });
    const [unixSeconds = 0, unknown] = told.unixSeconds;
    expect([unixSeconds >= beforeSeconds, unknown, told.revision]).toEqual([true, 0, 0]);
    expect((await client.call("revisionTimes", { unixSeconds })).revision).toBeLessThan(revision);
    const later = await client.call("revisionTimes", { unixSeconds: unixSeconds + 1 });
    expect(later.revision).toBeGreaterThanOrEqual(revision);
  },
  "/quoratepb.Recovery/StateCopy": async ({ client }) => {
    const { last } = await client.call("logRead");
    const path = "/quoratepb.Recovery/StateCopy";
    const stream = client.stream(path, wire.StateCopyRequest, wire.StateCopyResponse);
    stream.send({});
    stream.halfClose();
    expect((await stream.next()).index).toBeGreaterThanOrEqual(last?.index ?? Infinity);
    expect(Buffer.from((await stream.next()).chunk).includes("QRATESNP")).toBe(true);
    stream.cancel();
  },
  "/quoratepb.Recovery/LogRead": async ({ client, prefix }) => {
    const { last: after = wire.LogPosition.create({}) } = await client.call("logRead");
    await client.call("put", { key: utf8(prefix) });
    const { piece, more } = await client.call("logRead", { after });
    expect([Buffer.from(piece).includes(prefix), more]).toEqual([true, false]);
    expect(wire.LogPiece.decode(piece).firstIndex).toBe(after.index + 1);
    for (const other of [
      { ...after, fingerprint: 7 },
      { ...after, index: farRevision },
    ]) {
      expect((await client.call("logRead", { after: other })).isLost).toBe(true);
    }
  },
};
