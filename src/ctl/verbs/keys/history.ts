// history lists the changes of a key or a prefix that the cluster still has, with their times.

import { grpcStatus } from "../../../base/index.ts";
import { ClientError, CompactedError } from "../../../client/transport/index.ts";
import { type Event, EventType } from "../../../wire/index.ts";
import { type Arguments, type Context, wholeFlag } from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import { timeExamples, timeFlag, timeText } from "../../command-line/time-argument.ts";
import { numberFlag, valueFlag, type Verb } from "../../command-line/verb.ts";
import { visible } from "../../output/visible.ts";
import type { KeySpan } from "../../transfer/pages.ts";
import { prefixFlag, revisionAt, spanArgument } from "./revisions.ts";

const limitDefault = 100;
/** Of a value in a row. */
const shownLengthMax = 60;
const timesAtOnce = 10_000;

async function history(context: Context, argv: Arguments): Promise<void> {
  const { span } = spanArgument(argv, "history");
  const [limit, since] = [wholeFlag(argv, "limit", limitDefault), timeFlag(argv, "since")];
  if (limit < 0) {
    throw new CommandError(exitCodes.badArguments, "--limit must not be negative");
  }
  const start = since === undefined ? 1 : (await revisionAt(context, since)) + 1;
  const events: Event[] = [];
  const readAll = async (): Promise<number> => {
    let count = 0;
    for await (const event of eventsFrom(context, span, start)) {
      count++;
      // Not for each event, which would move all others each time.
      if (events.push(event) === 2 * limit) {
        events.splice(0, limit);
      }
    }
    return count;
  };
  const count = await orFail(readAll());
  const shown = events.slice(-limit);
  if (shown.length < count) {
    context.io.errorLine(`the last ${limit} of ${count} changes; --limit=0 shows all`);
  }
  const changes = changesOf(shown, await secondsOf(context, shown));
  context.report({
    header: ["revision", "time", "change", "key", "value"],
    rows: changes.map(({ revision, time, type, key, value }) => [
      String(revision),
      time ?? "unknown",
      type,
      visible(key),
      shortened(value),
    ]),
    json: { changes },
  });
}

/** Up to the present. Begins later if `start` is compacted. */
async function* eventsFrom(context: Context, span: KeySpan, start: number): AsyncGenerator<Event> {
  const { header } = await context.client.range({ ...span, countOnly: true });
  const end = header?.revision ?? 0;
  if (start > end) {
    return;
  }
  using progress = context.progress("reading history");
  await using watcher = context.client.watch({ ...span, startRevision: start, fragment: true });
  watcher.requestProgress();
  try {
    for await (const { events, header: reached } of watcher) {
      yield* events.filter(({ kv }) => (kv?.modRevision ?? 0) <= end);
      const revision = events.at(-1)?.kv?.modRevision ?? reached?.revision ?? 0;
      if (revision >= end) {
        return;
      }
      progress.count(revision - start, "revisions", end - start);
      watcher.requestProgress();
    }
  } catch (error) {
    // Changes that were yielded would be followed by a gap.
    if (!(error instanceof CompactedError) || watcher.nextRevision !== start) {
      throw error;
    }
    context.io.errorLine(`changes before revision ${error.compactRevision} are compacted`);
    yield* eventsFrom(context, span, error.compactRevision);
  }
}

/** 0 for a time that is not known, as all are to etcd. */
async function secondsOf({ client }: Context, events: readonly Event[]): Promise<number[]> {
  const seconds: number[] = [];
  for (let at = 0; at < events.length; at += timesAtOnce) {
    const revisions = events.slice(at, at + timesAtOnce).map(({ kv }) => kv?.modRevision ?? 0);
    const reply = client.revisionTimes({ revisions }).catch((error: unknown) => {
      if (!(error instanceof ClientError && error.status === grpcStatus.unimplemented)) {
        throw error;
      }
    });
    seconds.push(...((await orFail(reply))?.unixSeconds ?? []));
  }
  return seconds;
}

function changesOf(events: readonly Event[], seconds: readonly number[]) {
  return events.map(({ type, kv }, at) => ({
    revision: kv?.modRevision ?? 0,
    time: seconds[at] ? timeText(seconds[at]) : undefined,
    type: type === EventType.DELETE ? "DELETE" : "PUT",
    key: kv?.key ?? new Uint8Array(0),
    value: kv?.value ?? new Uint8Array(0),
  }));
}

function shortened(value: Uint8Array): string {
  const text = visible(value);
  return text.length > shownLengthMax ? `${text.slice(0, shownLengthMax).toWellFormed()}…` : text;
}

export const historyVerbs: readonly Verb[] = [
  {
    name: "history",
    usage: "<key>",
    doc: "List the changes of a key or a prefix, the oldest first",
    examples: ["history /app/a", 'history --prefix --since="1h ago" /app/ -w table'],
    flags: [
      prefixFlag,
      valueFlag("since", `Only from this time on: ${timeExamples}`),
      numberFlag("limit", "Only the last so many; 0 for all", { default: String(limitDefault) }),
    ],
    run: history,
  },
];
