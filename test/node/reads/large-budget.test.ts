// Budgets beyond 32 bits.

import { expect, it } from "vitest";
import { nobody } from "../../../src/base/index.ts";
import { CompactionRequest } from "../../../src/wire/index.ts";
import { RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";

it.each([3, 4, 4.125, 64])(
  "ends a compaction with a memory budget of %d GiB",
  async (gibibytes) => {
    const redis = await RedisCluster.startUnused(1, {
      memoryBudgetBytes: gibibytes * 2 ** 30,
      redoSizeBytesMax: 2 ** 20,
    });
    const { cluster } = redis;
    const { leader } = cluster;
    for (let count = 0; count < 20; count++) {
      cluster.put(leader, "key", () => undefined);
      await cluster.run(20);
    }
    const request = CompactionRequest.encode(CompactionRequest.create({ revision: 20 }));
    const hash = await redis.on(leader, async () => {
      await leader.node?.propose("compaction", request, nobody);
      return leader.node?.maintenance.hashKv(0);
    });
    expect(hash).toMatchObject({ compactedRevision: 20 });
  },
);
