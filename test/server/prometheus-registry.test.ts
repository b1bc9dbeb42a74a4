// Metrics as a scrape shows them.

import { expect, test } from "vitest";
import { exponentialBuckets, MetricsText } from "../../src/base/index.ts";
import { PrometheusRegistry } from "../../src/server/metrics/prometheus-registry.ts";

test("counters and gauges appear from their creation on, with escaped labels", async () => {
  const registry = new PrometheusRegistry();
  const calls = registry.counterFamily("calls_total", "Calls.", ["method", "code"]);
  const open = registry.gaugeFamily("open", "Open.", ["id"]);
  calls.with("Put", "OK");
  calls.with('say "hi"\n', "a\\b").inc(3);
  ["a", "b"].forEach((id) => open.with(id));
  open.remove("b");
  await registry.render();
  const text = await registry.render();
  expect(text).toContain('# TYPE calls_total counter\ncalls_total{method="Put",code="OK"} 0\n');
  expect(text).toContain('calls_total{method="say \\"hi\\"\\n",code="a\\\\b"} 3\n');
  expect(new MetricsText(text).samples("open")).toEqual([{ labels: { id: "a" }, value: 0 }]);
});

test("a hot histogram shows what the client's shows", async () => {
  const bounds = exponentialBuckets(0.5, 2, 3);
  const registries = [new PrometheusRegistry(), new PrometheusRegistry()] as const;
  const usual = registries[0].histogramFamily("took", "Time.", ["op"], bounds);
  const hot = registries[1].hotHistogramFamily("took", "Time.", ["op"], bounds);
  for (const value of [0.5, 0.75, 1, 2, 7]) {
    usual.with("a").observe(value);
    usual.with("a").observe(value);
    hot.with("a").observe(value, 2);
  }
  for (const registry of registries) {
    const text = await registry.render();
    const metrics = new MetricsText(text);
    expect(text).toContain("# HELP took Time.\n# TYPE took histogram\n");
    expect(metrics.histogram("took", ({ op }) => op === "a")).toEqual({
      bounds: [0.5, 1, 2, Infinity],
      counts: [2, 6, 8, 10],
    });
    expect([metrics.sum("took_sum"), metrics.sum("took_count")]).toEqual([22.5, 10]);
  }
});

test("collectors run before each scrape", async () => {
  const registry = new PrometheusRegistry();
  const total = registry.counter("seen_total", "Seen.");
  let seen = 0;
  registry.onCollect(() => total.set(++seen));
  await registry.render();
  expect(await registry.render()).toContain("seen_total 2\n");
});

test("members of one process count separately, and each shows the process", async () => {
  const registries = [new PrometheusRegistry(), new PrometheusRegistry()];
  registries.forEach((registry, i) => registry.counter("puts_total", "Puts.").inc(i));
  for (const [i, registry] of registries.entries()) {
    const metrics = new MetricsText(await registry.render());
    expect(metrics.sum("puts_total")).toBe(i);
    expect(metrics.sum("process_resident_memory_bytes")).toBeGreaterThan(0);
  }
});

test("a name twice, a bad name and a wrong number of labels are refused", () => {
  const registry = new PrometheusRegistry();
  registry.counter("one_total", "One.");
  expect(() => registry.gauge("one_total", "Again.")).toThrow("already been registered");
  expect(() => registry.counter("9lives", "Bad.")).toThrow("Invalid metric name");
  expect(() => registry.counterFamily("two", "Two.", ["id"]).with()).toThrow("number of labels");
});
