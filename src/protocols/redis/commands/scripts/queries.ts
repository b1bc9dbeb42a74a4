// The bodies of INFO, PUBSUB, PUBLISH and WAIT in scripts, which query the client's member
// (member-queries.ts).

import { emptyBytes, fromUtf8, totalLength, utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply, VerbatimReply } from "../../resp/reply.ts";
import { type Args, optionOf } from "../arguments/arguments.ts";
import type { ScriptClient } from "../command.ts";
import { abortAt, AbortingError } from "../limits.ts";
import {
  allChannels,
  type MemberQueries,
  type QueryKind,
  type QueryResult,
} from "./member-queries.ts";

interface Asker {
  readonly queries: MemberQueries;
  readonly work: Work;
}

/** To look an answer up. */
const workPerQuery = 100;

const unanswered = new AbortingError(
  "ERR too many or too large INFO and PUBSUB calls for one script",
);

function ask(
  { queries, work }: Asker,
  kind: QueryKind,
  subject: Uint8Array,
): QueryResult | undefined {
  work.spend(workPerQuery + subject.length);
  const result = queries.ask(kind, subject);
  work.keep(result?.texts.length ?? 0, totalLength(result?.texts ?? []));
  return result;
}

export function infoInScript({ environment: asker }: ScriptClient, sections: Args): Reply {
  // No section is named like the dash, and its words must not be taken for several.
  const names = sections.map((each) => /^[A-Z]+$/.exec(optionOf(each))?.[0] ?? "-");
  const result = ask(asker, "info", utf8(names.join(" ")));
  return result ? new VerbatimReply(fromUtf8(result.texts[0] ?? emptyBytes)) : unanswered;
}

/** PUBSUB NUMSUB and SHARDNUMSUB. */
export function askCounts(asker: Asker, kind: QueryKind, channels: Args): Reply {
  const counts = channels.flatMap((channel) => [channel, ask(asker, kind, channel)?.count]);
  return counts.every((each) => each !== undefined) ? counts : unanswered;
}

/** PUBSUB CHANNELS and SHARDCHANNELS. */
export function askChannels(asker: Asker, kind: QueryKind, patterns: Args): Reply {
  return patterns.length > 1
    ? tooManyPatterns(kind.toUpperCase())
    : (ask(asker, kind, patterns[0] ?? allChannels)?.texts ?? unanswered);
}

export function askPatternCount(asker: Asker): Reply {
  return ask(asker, "numpat", emptyBytes)?.count ?? unanswered;
}

/** How many clients a message would reach. */
export function askReceivers(asker: Asker, channel: Uint8Array, isSharded: boolean): number {
  const result = ask(asker, isSharded ? "spublish" : "publish", channel);
  if (result === undefined) {
    abortAt(unanswered, asker.work.featureLevel);
  }
  return result?.count ?? 0;
}

export function askFollowers(asker: Asker): number {
  const result = ask(asker, "followers", emptyBytes);
  if (result === undefined) {
    throw unanswered;
  }
  return result.count;
}

export function tooManyPatterns(subcommand: string): ErrorReply {
  return new ErrorReply(
    `ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try PUBSUB HELP.`,
  );
}
