// A member's history of metrics and cluster events for the dashboard.

import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { defaultBuckets, noMember, QuorateError } from "../../src/base/index.ts";
import { PrometheusRegistry } from "../../src/server/metrics/prometheus-registry.ts";
import { Recorder } from "../../src/dashboard/data/recorder.ts";
import { Timeline } from "../../src/dashboard/data/timeline.ts";
import { FakeNode } from "../protocols/etcd/fake-node.ts";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it("an hour of figures, and no more", async () => {
  const metrics = new PrometheusRegistry();
  const puts = metrics.counter("etcd_mvcc_put_total", "puts");
  const recorder = new Recorder(new FakeNode(), metrics, new Set());
  for (let minute = 0; minute < 70; minute++) {
    puts.inc(600);
    await vi.advanceTimersByTimeAsync(60_000);
  }
  const { names, samples } = recorder.since(0);
  recorder.close();
  const times = samples.map(([atMs = 0]) => atMs);
  expect((times.at(-1) ?? 0) - (times[0] ?? 0)).toBe(3_595_000);
  const column = names.indexOf("puts") + 1;
  expect(Math.max(...samples.map((sample) => sample[column] ?? 0))).toBe(120);
  expect(recorder.since(times.at(-2) ?? 0).samples).toHaveLength(1);
});

it("the time of Redis commands, without those that wait for an element", async () => {
  const metrics = new PrometheusRegistry();
  const name = "quorate_redis_command_duration_seconds";
  const seconds = metrics.histogramFamily(name, "Help.", ["cmd"], defaultBuckets);
  const recorder = new Recorder(new FakeNode(), metrics, new Set(["blpop"]));
  seconds.with("incr").observe(0.001);
  seconds.with("blpop").observe(3);
  await vi.advanceTimersByTimeAsync(5_000);
  const { names, samples } = recorder.since(0);
  recorder.close();
  expect(samples[0]?.[names.indexOf("redisSeconds") + 1]).toBeLessThan(0.01);
});

it("elections, alarms, and a disk that is slow", async () => {
  const metrics = new PrometheusRegistry();
  const writes = metrics.histogram("etcd_disk_wal_fsync_duration_seconds", "Help.", defaultBuckets);
  const node = new FakeNode();
  const timeline = new Timeline(node, metrics);
  const told = (): string[] => timeline.eventsWith([]).map(({ text }) => text);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(told()[0]).toMatch(/leads, in term/);
  node.statusOverrides = { leader: noMember };
  writes.observe(0.4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(told()[0]).toBe("No leader: writes wait");
  node.statusOverrides = {};
  node.alarms = [{ kind: "noSpace", memberId: node.status().memberId }];
  writes.observe(3);
  await vi.advanceTimersByTimeAsync(5_000);
  timeline.close();
  expect(told().slice(0, 3)).toEqual([
    "Slow disk: a write to the log took longer than 0.5 s",
    expect.stringMatching(/raised the alarm NOSPACE/),
    expect.stringMatching(/leads, in term/),
  ]);
});

it("nothing more, and no unhandled error, once the member has stopped by itself", async () => {
  const node = new FakeNode();
  const timeline = new Timeline(node, new PrometheusRegistry());
  const read = vi.spyOn(node, "read").mockImplementation(() => {
    throw new QuorateError("stopped");
  });
  // The test runner fails for an unhandled rejection, as it would end a program.
  await vi.advanceTimersByTimeAsync(2_000);
  timeline.close();
  expect(read).toHaveBeenCalled();
  expect(timeline.eventsWith([]).map(({ text }) => text)).toEqual(["This member started"]);
});
