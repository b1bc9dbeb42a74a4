// LATENCY: reports latency spikes, and a histogram for each command.

import { fromUtf8, utf8 } from "../../../base/index.ts";
import { ErrorReply, MapReply, type Reply, VerbatimReply } from "../resp/reply.ts";
import type { CommandFigures } from "../statistics/command-statistics.ts";
import type { LatencyEvent } from "../statistics/latency-monitor.ts";
import { defineSessionCommand, type SessionCommand } from "./command.ts";
import type { Services } from "./services.ts";

type Parts = Pick<Services, "clock" | "latency" | "statistics">;

const barColumns = 50;

function ago(seconds: number): string {
  const units = [
    [86_400, "d"],
    [3_600, "h"],
    [60, "m"],
  ] as const;
  const [size, unit] = units.find(([each]) => seconds >= each) ?? [1, "s"];
  return `${Math.floor(seconds / size)}${unit}`;
}

function nowSeconds({ clock }: Parts): number {
  return Math.floor(clock.wallMs() / 1_000);
}

/** A line for each sample, the newest last. */
function graph(parts: Parts, name: string, { samples, maxMs }: LatencyEvent): string {
  const high = Math.max(...samples.map(({ elapsedMs }) => elapsedMs));
  const low = Math.min(...samples.map(({ elapsedMs }) => elapsedMs));
  const lines = samples.map(({ seconds, elapsedMs }) => {
    const bar = "#".repeat(Math.max(1, Math.round((elapsedMs / high) * barColumns)));
    const when = `${ago(nowSeconds(parts) - seconds)} ago`;
    return `${when.padStart(8)} ${String(elapsedMs).padStart(8)} ms ${bar}\n`;
  });
  const head = `${name} - high ${high} ms, low ${low} ms (all time high ${maxMs} ms)\n`;
  return head + lines.join("");
}

function report(parts: Parts): string {
  const { events, thresholdMs } = parts.latency;
  if (thresholdMs === 0) {
    return (
      "Nothing is recorded: latency-monitor-threshold is 0.\n" +
      "CONFIG SET latency-monitor-threshold 100 records what takes 100 milliseconds or more.\n"
    );
  }
  if (events.size === 0) {
    return `No command took ${thresholdMs} milliseconds or more.\n`;
  }
  const lines = [...events].map(([name, { samples, maxMs }]) => {
    const sum = samples.reduce((total, { elapsedMs }) => total + elapsedMs, 0);
    const last = samples.at(-1);
    const when = ago(nowSeconds(parts) - (last?.seconds ?? 0));
    return (
      `${name}: ${samples.length} seconds with slow ones, ${Math.round(sum / samples.length)} ms ` +
      `on average, ${maxMs} ms at worst, the last one ${when} ago.\n`
    );
  });
  return (
    `${lines.join("")}SLOWLOG GET names the commands. The time includes the wait for the disks ` +
    "of a majority, which /metrics shows apart.\n"
  );
}

function histogramOf(name: string, { calls, latency }: CommandFigures): Reply[] {
  const buckets = new MapReply(latency.cumulative().flat());
  return [utf8(name), new MapReply([utf8("calls"), calls, utf8("histogram_usec"), buckets])];
}

/** Of the commands that were called; a name stands for its subcommands too. */
function histograms({ statistics }: Parts, args: readonly Uint8Array[]): Reply {
  const names = args.map((arg) => fromUtf8(arg).toLowerCase());
  const isAsked = (name: string): boolean =>
    names.length === 0 || names.some((each) => name === each || name.startsWith(`${each}|`));
  const called = [...statistics.byCommand.commands].filter(([, { latency }]) => latency.count > 0);
  return new MapReply(
    called
      .filter(([name]) => isAsked(name))
      .flatMap(([name, figures]) => histogramOf(name, figures)),
  );
}

export const latencyCommand: SessionCommand = defineSessionCommand("server", {
  name: "latency",
  flags: ["admin", "noscript", "loading", "stale"],
  subcommands: [
    {
      name: "latest",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
      doc: "Return the last sample of each event, and its highest.",
      execute: (_session, _args, parts) =>
        [...parts.latency.events].map(([name, { samples, maxMs }]) => {
          const last = samples.at(-1);
          return [utf8(name), last?.seconds ?? 0, last?.elapsedMs ?? 0, maxMs];
        }),
    },
    {
      name: "history",
      arity: 3,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
      usage: "<event>",
      doc: "Return the samples of an event: a time, and the milliseconds of the slowest then.",
      execute: (_session, [name = new Uint8Array(0)], parts) =>
        (parts.latency.events.get(fromUtf8(name))?.samples ?? []).map((sample) => [
          sample.seconds,
          sample.elapsedMs,
        ]),
    },
    {
      name: "graph",
      arity: 3,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
      usage: "<event>",
      doc: "Return the samples of an event as bars.",
      execute: (_session, [given = new Uint8Array(0)], parts) => {
        const name = fromUtf8(given);
        const event = parts.latency.events.get(name);
        if (event === undefined) {
          throw new ErrorReply(`ERR No samples available for event '${name}'`);
        }
        return new VerbatimReply(graph(parts, name, event));
      },
    },
    {
      name: "doctor",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
      doc: "Return what was slow, in words.",
      execute: (_session, _args, parts) => new VerbatimReply(report(parts)),
    },
    {
      name: "reset",
      arity: -2,
      tips: ["request_policy:all_nodes", "response_policy:agg_sum"],
      usage: "[<event> ...]",
      doc: "Remove the samples of these events, or of all.",
      execute: (_session, names, parts) => parts.latency.reset(names.map(fromUtf8)),
    },
    {
      name: "histogram",
      arity: -2,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
      usage: "[<command> ...]",
      doc: "Return how many calls took up to how many microseconds.",
      execute: (_session, names, parts) => histograms(parts, names),
    },
  ],
});
