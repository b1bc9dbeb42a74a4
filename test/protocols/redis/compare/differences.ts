// Where an answer may differ from that of redis-server 7.0, and why.

import type { Answer } from "./answers.ts";
import type { CommandLine } from "./connection.ts";
import { isRedis70 } from "./redis-server.ts";

/** Makes answers the same that mean the same. */
type Normalize = (answer: Answer, line: CommandLine) => Answer;

const sorted: Normalize = (answer) =>
  typeof answer === "string" ? answer : answer.toSorted((a, b) => (String(a) < String(b) ? -1 : 1));

/** Fields with their values. */
const sortedPairs: Normalize = (answer, line) => {
  if (typeof answer === "string") {
    return answer;
  }
  const items = answer[0] === "%" ? answer.slice(1) : answer;
  const pairs = items.flatMap((each, at) => (at % 2 === 0 ? [[each, items[at + 1] ?? ""]] : []));
  return sorted(pairs, line);
};

const sortedPage: Normalize = (answer, line) =>
  typeof answer === "string" ? answer : [answer[0] as Answer, sorted(answer[1] as Answer, line)];

/** What was drawn differs; how much does not. */
const chosen: Normalize = (answer) =>
  typeof answer === "string"
    ? /^[$,]/.test(answer)
      ? answer.charAt(0)
      : answer
    : answer.map((each) => chosen(each, []));

/** To 14 digits. */
const number: Normalize = (answer) =>
  typeof answer === "string" && /^\$-?[\d.]+$/.test(answer)
    ? `$${Number(answer.slice(1)).toPrecision(14)}`
    : answer;

/** The last digits of a distance depend on who calculates sines. */
function roundedScore(score: number): string {
  return Number.isInteger(score) ? String(score) : score.toPrecision(12);
}

/** 7.0 writes scores with 17 digits, newer ones and this one in the shortest form. */
const scores: Normalize = (answer) => {
  if (typeof answer !== "string") {
    return answer.map((each) => scores(each, []));
  }
  return /^[$,]-?[\d.]+(?:e[+-]\d+)?$/.test(answer)
    ? answer.charAt(0) + roundedScore(Number(answer.slice(1)))
    : answer;
};

/** Redis shares small numbers among keys, and measures how long a key was not used. */
const objectFacts: Normalize = (answer) =>
  typeof answer === "string" && answer.startsWith(":") ? ":" : answer;

/** Times of now, and what Redis 7.0 does not tell or counts in another way than 7.2. */
const newerFacts = /^\$(radix-tree-keys|radix-tree-nodes|seen-time|active-time|idle|inactive|lag)$/;

function isComparedFact(name: string): boolean {
  return !newerFacts.test(name) && !(isRedis70 && name === "$entries-read");
}

/**
 * Since 7.2 a consumer is there once it has asked for something, before only when it got something:
 * those that have nothing are left out.
 */
const streamFacts: Normalize = (answer) => {
  if (typeof answer === "string") {
    return /^:\d{13}$/.test(answer) ? ":time" : answer;
  }
  const items = answer[0] === "%" ? answer.slice(1) : answer;
  if (items[0] !== "$name" && items[0] !== "$length") {
    return items.map((each) => streamFacts(each, [])).filter((each) => each !== "idle");
  }
  const facts: Record<string, Answer> = {};
  for (let at = 0; at < items.length; at += 2) {
    const [name, value] = [String(items[at]), items[at + 1] as Answer];
    if (isComparedFact(name) && !(name === "$consumers" && typeof value === "string")) {
      facts[name] = streamFacts(value, []);
    }
  }
  const isConsumer = !("$last-delivered-id" in facts) && "$name" in facts;
  const pending = facts["$pel-count"] ?? facts["$pending"];
  return isConsumer && pending === ":0" ? "idle" : JSON.stringify(facts);
};

/** By how many hundred seconds ago. */
const pendingRows: Normalize = (answer) =>
  typeof answer === "string"
    ? answer
    : answer.map((row) =>
        typeof row === "string" || row.length !== 4
          ? row
          : row.with(2, String(Math.floor(Number(String(row[2]).slice(1)) / 100_000))),
      );

/** Libraries and their functions have no order there. */
const librariesInOrder: Normalize = (answer) =>
  typeof answer === "string"
    ? answer
    : sorted(
        answer.map((each) => librariesInOrder(each, [])).map((each) => JSON.stringify(each)),
        [],
      );

/** Redis compresses what it dumps. */
const functions: Normalize = (answer, line) =>
  line[1]?.toUpperCase() === "DUMP" && typeof answer === "string"
    ? answer.charAt(0)
    : librariesInOrder(answer, line);

const normalizers: Readonly<Record<string, Normalize>> = {
  keys: sorted,
  object: objectFacts,
  scan: sortedPage,
  sscan: sortedPage,
  hscan: (answer, line) =>
    typeof answer === "string"
      ? answer
      : [answer[0] as Answer, sortedPairs(answer[1] as Answer, line)],
  hgetall: sortedPairs,
  hkeys: sorted,
  hvals: sorted,
  smembers: sorted,
  sinter: sorted,
  sunion: sorted,
  sdiff: sorted,
  function: functions,
  // A set has no order there.
  sort: (answer, line) => (line.includes("nosort") ? sorted(answer, line) : answer),
  srandmember: chosen,
  hrandfield: chosen,
  randomkey: chosen,
  xgroup: (answer, line) => (line[1] === "CREATECONSUMER" ? objectFacts(answer, line) : answer),
  xinfo: streamFacts,
  xpending: pendingRows,
  zrandmember: chosen,
  zscan: (answer, line) =>
    typeof answer === "string"
      ? answer
      : [answer[0] as Answer, sortedPairs(scores(answer[1] as Answer, line), line)],
};

/** PFCOUNT keeps its estimate in the string there. */
function withoutEstimate(answer: Answer): Answer {
  if (typeof answer !== "string") {
    return answer.map(withoutEstimate);
  }
  return answer.startsWith("$HYLL") ? answer.slice(0, 9) + answer.slice(17) : answer;
}

/**
 * Commands after which both may go on with different values: Redis counts with 80 bits, and draws
 * other elements.
 */
const diverging: Readonly<Record<string, Normalize>> = {
  incrbyfloat: number,
  hincrbyfloat: number,
  spop: chosen,
};

/** Time goes on while the commands run. By how much these may differ: seconds, milliseconds. */
const times: Readonly<Record<string, number>> = {
  ttl: 5,
  expiretime: 5,
  pttl: 5000,
  pexpiretime: 5000,
};

/** Commands that take more arguments since 7.2. */
export function isExtended([name = ""]: CommandLine): boolean {
  return /^z(?:rev)?rank$/i.test(name);
}

/** A script's call of a wrong subcommand is refused in other words. */
const wrongCall = /^-ERR (?:Unknown Redis command called|Wrong number of args calling)/;
const wrongSubcommand =
  /^-ERR (?:unknown subcommand|wrong number of .*\||.* not allowed from script)/;

/** Errors that 7.4 makes where 7.0 answers otherwise. */
const laterRefusals: Readonly<Record<string, RegExp>> = {
  bitcount: /^-ERR (?:syntax error|value is not an integer)/,
  bitpos: /^-ERR (?:syntax error|value is not an integer)/,
  lpos: /^-ERR value is out of range, value must/,
  lrem: /^-ERR value is out of range, value must/,
  xread: /^-ERR Unbalanced/,
  xreadgroup: /^-ERR Unbalanced/,
};

function isKnown(name: string, expected: Answer, actual: Answer): boolean {
  const [there, here] = [expected, actual].map((answer) => Number(String(answer).slice(1)));
  return (
    Math.abs((there as number) - (here as number)) <= (times[name] ?? -1) ||
    (wrongCall.test(String(expected)) && wrongSubcommand.test(String(actual))) ||
    (isExtended([name]) && String(expected).startsWith("-ERR wrong number of arguments"))
  );
}

/** Events on consumers, which come earlier since 7.2. */
export function isComparedEvent(event: string): boolean {
  return !/^xgroup-(create|del)consumer /.test(event);
}

/** Redis before 8.12 does not tell of a string that has grown for writes which all overflow. */
export function lacksEvent([name = "", , ...words]: CommandLine, answer: Answer): boolean {
  if (name.toLowerCase() !== "bitfield" || typeof answer === "string") {
    return false;
  }
  const numbers = answer.filter((each) => String(each).startsWith(":"));
  return numbers.length === words.filter((word) => word.toUpperCase() === "GET").length;
}

/** "apart": the answers mean the same, but what follows cannot be compared. */
export type Verdict = "same" | "different" | "apart";

export function judge(line: CommandLine, expected: Answer, actual: Answer): Verdict {
  const name = (line[0] as string).toLowerCase();
  const areSame = (normalize: Normalize | undefined) => {
    const [there, here] = [expected, actual].map((answer) =>
      JSON.stringify(withoutEstimate(normalize?.(answer, line) ?? answer)),
    );
    return there === here;
  };
  if (
    areSame(normalizers[name] ?? (/^z|^geo/.test(name) ? scores : undefined)) ||
    isKnown(name, expected, actual)
  ) {
    return "same";
  }
  if (isRedis70 && laterRefusals[name]?.test(String(actual)) === true) {
    return "apart";
  }
  return diverging[name] !== undefined && areSame(diverging[name]) ? "apart" : "different";
}
