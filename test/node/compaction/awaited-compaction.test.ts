// HashKV and a physical compaction wait for the compaction of etcd's keys, and for no other.

import { expect, it, onTestFinished, vi } from "vitest";
import { MvccStore } from "../../../src/state/mvcc/store.ts";
import { CompactionRequest } from "../../../src/wire/index.ts";
import { nobody } from "../../../src/base/index.ts";
import { RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";

it("does not wait for the data of Redis clients, which may never be done", async () => {
  const redis = await RedisCluster.start(1, { olderMembers: 1 });
  const { cluster } = redis;
  const { leader } = cluster;
  for (let count = 0; count < 20; count++) {
    cluster.put(leader, "key", () => undefined);
    await cluster.run(20);
  }
  const stores = new Set<MvccStore>();
  const { compactStep } = MvccStore.prototype;
  const steps = vi.spyOn(MvccStore.prototype, "compactStep");
  onTestFinished(() => steps.mockRestore());
  steps.mockImplementation(function (this: MvccStore) {
    stores.add(this);
    return compactStep.call(this) || this.compactedRevision !== 20;
  });
  const request = CompactionRequest.encode(CompactionRequest.create({ revision: 20 }));
  const hash = await redis.on(leader, async () => {
    await leader.node?.propose("compaction", request, nobody);
    return leader.node?.maintenance.hashKv(0);
  });
  expect(hash).toMatchObject({ compactedRevision: 20 });
  expect([...stores].map((store) => store.compactionPending)).toEqual([false, false]);
});
