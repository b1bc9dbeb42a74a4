// Answers what scripts ask outside the replicated state: INFO, and who has subscribed to what.
// Every member must give a script the same answers, so they come with its log entry. A script that
// misses one goes on with a guess, to find its other queries, and is then rolled back. The client's
// member proposes it again with the answers.

import type { RedisAnswer } from "../../../../wire/index.ts";
import { latin1 } from "../arguments/arguments.ts";

/** As the log has them. */
export type QueryKind =
  | "info"
  // The subcommands of PUBSUB.
  | "channels"
  | "numpat"
  | "numsub"
  | "shardchannels"
  | "shardnumsub"
  // How many clients a message would reach.
  | "publish"
  | "spublish"
  // What WAIT answers.
  | "followers";

export interface Query {
  readonly kind: QueryKind;
  /** A channel, a pattern, or sections of INFO with spaces between them. */
  readonly subject: Uint8Array;
}

/** What the member of a client sends with its scripts. */
export interface Answered {
  readonly answers: readonly RedisAnswer[];
  /** False in the last attempt. */
  readonly mayQuery: boolean;
}

export type QueryResult = Pick<RedisAnswer, "count" | "texts">;

const subjectBytesMax = 4_096;
export const allChannels: Uint8Array = Uint8Array.of(0x2a);
/** The answers to more would not fit into a log entry. */
const queriesMax = 16_384;

const nothing: QueryResult = { count: 0, texts: [] };

/** The query that lists all channels for which one of these counts more than 0. */
export const listingOf: Readonly<Partial<Record<QueryKind, QueryKind>>> = {
  numsub: "channels",
  shardnumsub: "shardchannels",
};

function keyOf(kind: string, subject: Uint8Array): string {
  return `${kind} ${latin1(subject)}`;
}

/** Of one execution. */
export class MemberQueries {
  isUsed = false;
  readonly #mayQuery: boolean;
  readonly #answers: ReadonlyMap<string, QueryResult>;
  readonly #asked = new Map<string, Query>();
  readonly #listed = new Map<QueryResult, ReadonlySet<string>>();
  #hasGuessed = false;

  constructor({ answers, mayQuery }: Answered) {
    this.#mayQuery = mayQuery;
    this.#answers = new Map(answers.map((each) => [keyOf(each.kind, each.subject), each]));
  }

  /** All that was asked, if any answer was a guess. What was executed must not count then. */
  get open(): readonly Query[] | undefined {
    return this.#hasGuessed ? [...this.#asked.values()] : undefined;
  }

  /** Undefined when there will be no answer. */
  ask(kind: QueryKind, subject: Uint8Array): QueryResult | undefined {
    this.isUsed = true;
    if (subject.length > subjectBytesMax) {
      return undefined;
    }
    const key = keyOf(kind, subject);
    const answer = this.#answers.get(key);
    if (!this.#mayQuery) {
      return answer ?? (this.#isUnlisted(kind, subject) ? nothing : undefined);
    }
    if (this.#asked.size < queriesMax) {
      this.#asked.set(key, { kind, subject });
    }
    this.#hasGuessed ||= answer === undefined;
    return answer ?? nothing;
  }

  #isUnlisted(kind: QueryKind, channel: Uint8Array): boolean {
    const listing = listingOf[kind];
    const all = listing && this.#answers.get(keyOf(listing, allChannels));
    if (all === undefined) {
      return false;
    }
    const names = this.#listed.get(all) ?? new Set(all.texts.map(latin1));
    this.#listed.set(all, names);
    return !names.has(latin1(channel));
  }
}
