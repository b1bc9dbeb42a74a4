import { expect, it } from "vitest";
import { PrometheusRegistry } from "../../../src/server/metrics/prometheus-registry.ts";
import { keyspaceBytesOf } from "../../../src/node/expiry/data-sizes.ts";
import { registerDataMetrics } from "../../../src/node/metrics/data-metrics.ts";
import { CommandWorld } from "../../protocols/redis/support/command-world.ts";
import { emptyDataStore } from "../../state/records/cold-records.ts";

// Alerts, the dashboard and `doctor` compare the two.
it("tells the size that counts for the quota, without what was overwritten or deleted", async () => {
  const world = new CommandWorld();
  const registry = new PrometheusRegistry();
  registerDataMetrics(registry, {
    store: () => emptyDataStore(world.store),
    limits: { bytesMax: 1_000_000, evictionPolicy: "noeviction" },
    sizeBytes: () => keyspaceBytesOf(world.store),
    read: (read) => read(world.store),
  });
  const kilobytes = async (): Promise<number> =>
    Math.floor(
      Number(/^quorate_data_size_in_use_bytes (\d+)/m.exec(await registry.render())?.[1]) / 1_000,
    );
  for (let round = 0; round < 20; round++) {
    world.run("SET", "key", new Uint8Array(100_000));
  }
  expect(await kilobytes()).toBe(100);
  world.run("DEL key");
  expect(await kilobytes()).toBe(0);
});
