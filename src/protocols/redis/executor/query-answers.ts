// Answers the queries of scripts that only the client's member can: INFO, PUBSUB, WAIT and the
// receivers of PUBLISH. The script is then run again with the answers.

import { totalLength, utf8 } from "../../../base/index.ts";
import { RedisAnswer } from "../../../wire/index.ts";
import { isScript } from "./command-kinds.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import {
  allChannels,
  type Answered,
  listingOf,
  type Query,
  type QueryKind,
  type QueryResult,
} from "../commands/scripts/member-queries.ts";
import type { DataCommand, Subscribers } from "./contract.ts";

/** A retry mostly gets a script past one more query that depends on an earlier answer. */
const retriesMax = 8;
/** @limit scripts: Replies of `INFO` and `PUBSUB` to one script. It is rolled back. */
const answersBytesMax = 256 * 1024;
/** About what an encoded answer takes beside its bytes, and each of its texts. */
const answerOverheadBytes = 24;
const textOverheadBytes = 4;
/**
 * Bounds INFO and channel listings, each of which may scan all subscriptions.
 * @limit scripts: Calls of `INFO` and channel lists in one script. It is rolled back.
 */
const longQueriesMax = 32;
const longKinds: ReadonlySet<QueryKind> = new Set(["info", "channels", "shardchannels"]);

export const firstAttempt: Answered = { answers: [], mayQuery: true };

export const noSubscribers: Subscribers = {
  names: () => [],
  allCount: () => 0,
  allNameCount: () => 0,
  allReceivers: () => 0,
  countInOrder: (count) => count(),
  distinctNameCount: () => 0,
};

export class QueryAnswers {
  subscribers: Subscribers = noSubscribers;
  readonly #bytesMax: number;
  readonly #safeFollowerCount: () => number;

  constructor(requestBytesMax: number, safeFollowerCount: () => number) {
    this.#safeFollowerCount = safeFollowerCount;
    // The commands of a pipeline take up to three quarters of a request.
    this.#bytesMax = Math.min(answersBytesMax, requestBytesMax / 5);
  }

  /** The answers with which `commands` are run again. `retry` counts from 1. */
  async answer(
    commands: readonly DataCommand[],
    queries: readonly Query[],
    retry: number,
  ): Promise<Answered> {
    const requester = commands.find(isScript)?.requester;
    const long = queries.filter(({ kind }) => longKinds.has(kind)).slice(0, longQueriesMax);
    const answers = new BoundedAnswers(this.#bytesMax);
    // First, since it waits: subscribers are counted as late as possible.
    for (const query of long.filter(({ kind }) => kind === "info")) {
      const text = await requester?.information(latin1(query.subject).match(/\S+/g) ?? []);
      answers.add(query, { texts: [utf8(text ?? "")] });
    }
    const others = [...long, ...queries.filter(({ kind }) => !longKinds.has(kind))];
    const isLast = retry >= retriesMax;
    for (const query of others.filter(({ kind }) => kind !== "info")) {
      const count = (): number => this.#resultOf(query).count as number;
      const result =
        query.kind === "publish"
          ? { count: await this.subscribers.countInOrder(count) }
          : this.#resultOf(query);
      answers.add(query, result);
    }
    if (!isLast && answers.list.length === queries.length) {
      return { answers: answers.list, mayQuery: true };
    }
    return { answers: this.#withAllChannels(answers.list, queries), mayQuery: false };
  }

  /** The counts of all channels replace those that were asked for, if they fit. */
  #withAllChannels(given: RedisAnswer[], queries: readonly Query[]): RedisAnswer[] {
    const all = new BoundedAnswers(this.#bytesMax);
    const kinds = new Set(queries.map(({ kind }) => kind).filter((kind) => kind in listingOf));
    const addAll = (kind: QueryKind): boolean => {
      const listing = { kind: listingOf[kind] as QueryKind, subject: allChannels };
      const { texts = [] } = this.#resultOf(listing);
      return (
        all.add(listing, { texts }) &&
        texts.every((subject) => all.add({ kind, subject }, this.#resultOf({ kind, subject })))
      );
    };
    given.filter(({ kind }) => !(kind in listingOf)).forEach((each) => all.add(each, each));
    return [...kinds].every(addAll) ? all.list : given;
  }

  #resultOf({ kind, subject }: Query): Partial<QueryResult> {
    const { subscribers } = this;
    const channels = kind.startsWith("shard") ? "shardChannels" : "channels";
    switch (kind) {
      case "channels":
      case "shardchannels":
        return { texts: subscribers.names(channels, subject) };
      case "numsub":
      case "shardnumsub":
        return { count: subscribers.allCount(channels, subject) };
      case "followers":
        return { count: this.#safeFollowerCount() };
      case "numpat":
        return { count: subscribers.distinctNameCount("patterns") };
      default:
        return {
          count: subscribers.allReceivers({ channel: subject, isSharded: kind === "spublish" }),
        };
    }
  }
}

class BoundedAnswers {
  readonly list: RedisAnswer[] = [];
  #leftBytes: number;

  constructor(bytesMax: number) {
    this.#leftBytes = bytesMax;
  }

  /** False if it does not fit. */
  add(query: Pick<RedisAnswer, "kind" | "subject">, result: Partial<QueryResult>): boolean {
    const answer = RedisAnswer.create({ ...query, ...result });
    const { subject, texts } = answer;
    const sizeBytes =
      answerOverheadBytes + subject.length + totalLength(texts) + texts.length * textOverheadBytes;
    const fits = sizeBytes <= this.#leftBytes;
    if (fits) {
      this.#leftBytes -= sizeBytes;
      this.list.push(answer);
    }
    return fits;
  }
}
