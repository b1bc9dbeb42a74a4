import { expect, it } from "vitest";
import { type Logger } from "../../../src/base/index.ts";
import { PrometheusRegistry } from "../../../src/server/metrics/prometheus-registry.ts";
import { ApplyMetrics } from "../../../src/node/metrics/apply-metrics.ts";

it("counts faults, and logs where they arose without what a client has sent", async () => {
  const logged: unknown[][] = [];
  const logger = { error: (...line: unknown[]) => logged.push(line) } as unknown as Logger;
  const registry = new PrometheusRegistry();
  const metrics = new ApplyMetrics(registry, undefined, logger);
  const parse = (): unknown => BigInt("secret\n    at value");
  for (let at = 0; at < 1000; at++) {
    try {
      parse();
    } catch (error) {
      metrics.fault("Redis", error, at / 1000);
    }
  }
  expect(await registry.render()).toContain("quorate_server_apply_faults_total 1000");
  expect(logged.length).toBeLessThan(100);
  const [fields] = logged[0] as [{ readonly stack: readonly string[] }];
  expect(fields).toMatchObject({ op: "Redis", error: "SyntaxError" });
  expect(fields.stack.some((call) => call.includes("apply-metrics.test.ts"))).toBe(true);
  expect(JSON.stringify(logged)).not.toMatch(/secret|at value/);
});
