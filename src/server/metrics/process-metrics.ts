// Metrics of the process: the defaults of the Prometheus client, and four that it lacks.
//
// The client's samplers cannot be stopped, so all members of a process share one set.

import { collectDefaultMetrics, Gauge, Registry } from "@prometheus-io/client";
import { timerMsMax } from "../../base/index.ts";
import { busyPoll } from "../../net/listener/index.ts";

/** Their names break Prometheus' conventions, so that `promtool check metrics` would fail. */
const misnamed = [
  "nodejs_active_handles_total",
  "nodejs_active_requests_total",
  "nodejs_active_resources_total",
  "nodejs_eventloop_utilization_histogram",
  "nodejs_eventloop_utilization_summary",
];

let shared: Registry | undefined;

/** Starts sampling with the first call. */
export function processMetrics(): Registry {
  return (shared ??= createRegistry());
}

function createRegistry(): Registry {
  const register = new Registry();
  // That timer would only feed the last two of `misnamed`.
  collectDefaultMetrics({ register, eventLoopUtilizationTimeout: timerMsMax });
  for (const name of misnamed) {
    register.removeSingleMetric(name);
  }
  const gauge = (name: string, help: string, read: () => number | Promise<number>): Gauge =>
    new Gauge({
      name,
      help,
      registers: [register],
      async collect() {
        this.set(await read());
      },
    });
  const valueOf = (name: string) => async (): Promise<number> =>
    (await register.getSingleMetric(name)?.get())?.values[0]?.value ?? 0;
  gauge("os_fd_used", "Open file descriptors, by etcd's name.", valueOf("process_open_fds"));
  gauge("os_fd_limit", "Limit of file descriptors, by etcd's name.", valueOf("process_max_fds"));
  gauge(
    "nodejs_array_buffers_bytes",
    "Memory of array buffers, bytes.",
    () => process.memoryUsage().arrayBuffers,
  );
  gauge(
    "nodejs_eventloop_utilization",
    "Share of the time since the last scrape that the event loop was busy, 0 to 1.",
    utilizationMeter(),
  );
  return register;
}

/** Each call covers the time since the previous one. Busy polling counts as idle. */
export function utilizationMeter(): () => number {
  let before = performance.eventLoopUtilization();
  let polledMsBefore = busyPoll.polledMs;
  return () => {
    const now = performance.eventLoopUtilization();
    const { active, idle } = performance.eventLoopUtilization(now, before);
    const workedMs = active - (busyPoll.polledMs - polledMsBefore);
    before = now;
    polledMsBefore = busyPoll.polledMs;
    return workedMs > 0 ? workedMs / (active + idle) : 0;
  };
}
