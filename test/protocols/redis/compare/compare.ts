// Runs sequences of commands here and on a redis-server, and finds the shortest one whose answers
// differ.

import { SeededRng } from "../../../../src/base/index.ts";
import { latin1 } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import {
  type ProtocolVersion,
  ReplyWriter,
} from "../../../../src/protocols/redis/resp/reply-writer.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { CommandWorld } from "../support/command-world.ts";
import { type Answer, type Answers, parseAnswers } from "./answers.ts";
import type { CommandLine } from "./connection.ts";
import { isComparedEvent, judge, lacksEvent } from "./differences.ts";
import { families, keyNames, readers, values } from "./families.ts";
import type { RedisServer } from "./redis-server.ts";
import { templatesOf } from "./templates.ts";

/** How a sequence is executed. */
interface Way {
  readonly version: ProtocolVersion;
  /** In one transaction, as with MULTI; else each command is one. */
  readonly isTogether: boolean;
}

export interface Difference {
  readonly lines: readonly CommandLine[];
  readonly way: Way;
  readonly expected: Answer;
  readonly actual: Answer;
}

const sequenceLength = 40;

const templates = families.map(({ prefix, texts }) => ({
  prefix,
  templates: texts.flatMap(templatesOf),
}));

/** What is there in the end. */
function questionsOn(names: readonly string[]): CommandLine[] {
  return names
    .flatMap((name) => {
      const read = readers[name.charAt(0)] as string;
      return [`TYPE ${name}`, `TTL ${name}`, read.replace("KEY", name)];
    })
    .map((text) => text.split(" "));
}

/** Commands of two families, and some that suit all keys. */
export function drawSequence(rng: SeededRng): CommandLine[] {
  const [generic, ...others] = templates;
  const chosen = [0, 1].map(() => others[rng.below(others.length)]);
  const prefixes = chosen.map((family) => family?.prefix);
  const names = keyNames.filter((name) => prefixes.includes(name.charAt(0)));
  const drawn = { ...values, key: () => names[rng.below(names.length)] as string };
  const lines: CommandLine[] = [];
  while (lines.length < sequenceLength) {
    const family = rng.below(5) === 0 ? generic : chosen[rng.below(2)];
    const template = family?.templates[rng.below(family.templates.length)];
    const line = template?.draw(rng, drawn) ?? ["PING"];
    lines.push(rng.below(30) === 0 ? spoiled(line, rng) : line);
  }
  return [...withDefinedTies(withDefinedPositions(lines)), ...questionsOn(names)];
}

/** C does not define which position a negative or infinite score is. */
function withDefinedPositions(lines: readonly CommandLine[]): CommandLine[] {
  const first = lines.findIndex(
    ([name = "", ...args]) =>
      /^Z(?:ADD|INCRBY|UNIONSTORE|INTERSTORE)$/.test(name) &&
      args.some((arg) => /^-\d|inf$/.test(arg)),
  );
  return lines.filter(([name = ""], at) => first < 0 || at < first || !name.startsWith("GEO"));
}

/** With COUNT, Redis sorts seven members or more by a quicksort, which mixes equal distances. */
function withDefinedTies(lines: readonly CommandLine[]): CommandLine[] {
  const first = lines.findIndex((line) => line[0] === "ZADD" && line.length >= 2 + 2 * 7);
  return lines.filter(
    (line, at) =>
      first < 0 || at < first || !(line[0]?.startsWith("GEO") && line.includes("COUNT")),
  );
}

/** One argument more or less. */
function spoiled(line: CommandLine, rng: SeededRng): CommandLine {
  return line.length > 1 && rng.below(2) === 0 ? line.slice(0, -1) : [...line, "a"];
}

function answerOf(reply: Reply, version: ProtocolVersion): Answer {
  const writer = new ReplyWriter();
  writer.version = version;
  writer.write(reply);
  return parseAnswers(latin1(writer.take()), 1)?.answers[0] ?? "incomplete";
}

/** Checks the number of arguments, too. */
export function answerHere(
  world: CommandWorld,
  line: CommandLine,
  version: ProtocolVersion,
): Answer {
  const [name, ...args] = line as [string, ...string[]];
  const arity = commands.get(name.toLowerCase())?.arity ?? 0;
  if (arity < 0 ? line.length < -arity : line.length !== arity) {
    return `-ERR wrong number of arguments for '${name.toLowerCase()}' command`;
  }
  return answerOf(world.reply(name, ...args.map((arg) => Uint8Array.from(arg, codeOf))), version);
}

function codeOf(character: string): number {
  return character.charCodeAt(0);
}

/** Runs the commands there. A subscription needs version 3 to stand beside them. */
async function runThere(
  server: RedisServer,
  lines: readonly CommandLine[],
  version: ProtocolVersion,
): Promise<Answers & { readonly nowMs: number }> {
  const before = [["HELLO", String(version)], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["TIME"]];
  const subscribe = version === 3 ? [["PSUBSCRIBE", "__keyevent@*"]] : [];
  const unsubscribe = version === 3 ? [["PUNSUBSCRIBE"]] : [];
  const after = [["PING"]];
  const all = [...before, ...subscribe, ...lines, ...unsubscribe, ...after];
  // What is subscribed to is told by messages.
  const count = before.length + lines.length + after.length;
  const { answers, pushed } = await server.run(all, count);
  const [seconds, microseconds] = answers[before.length - 1] as [string, string];
  const nowMs = Number(seconds.slice(1)) * 1000 + Math.floor(Number(microseconds.slice(1)) / 1000);
  return { answers: answers.slice(before.length, -after.length), pushed, nowMs };
}

/** "set a@0", in order. */
function eventsThere(pushed: readonly Answer[]): string[] {
  return pushed.flatMap(([kind, , channel, key]) => {
    const [, database, event] = /^\$__keyevent@(\d+)__:(.*)$/.exec(String(channel)) ?? [];
    return kind === "$pmessage" ? [`${event} ${String(key).slice(1)}@${database}`] : [];
  });
}

/** Commands that change a HyperLogLog so that it does not survive, or see the estimate in it. */
export const bytewise: ReadonlySet<string> = new Set([
  "append",
  "bitcount",
  "bitfield",
  "bitfield_ro",
  "bitop",
  "bitpos",
  "getbit",
  "getrange",
  "lcs",
  "setbit",
  "setrange",
  "substr",
]);

/** Redis notices a damaged HyperLogLog later, or believes the estimate that stands in it. */
function damagesHyperLogLog(world: CommandWorld, [name, ...args]: CommandLine): boolean {
  return (
    bytewise.has((name as string).toLowerCase()) &&
    args.some((arg) => answerHere(world, ["GETRANGE", arg, "0", "3"], 2) === "$HYLL")
  );
}

/** The first difference, with all that led to it. */
async function difference(
  server: RedisServer,
  lines: readonly CommandLine[],
  way: Way,
): Promise<Difference | undefined> {
  const there = await runThere(server, lines, way.version);
  const world = new CommandWorld();
  world.nowMs = there.nowMs;
  const compare = () => differenceFrom(there, world, lines, way);
  return way.isTogether ? world.together(compare) : compare();
}

function differenceFrom(
  { answers, pushed }: Answers,
  world: CommandWorld,
  lines: readonly CommandLine[],
  way: Way,
): Difference | undefined {
  const { version } = way;
  const events: string[] = [];
  for (const [at, line] of lines.entries()) {
    const expected = answers[at] as Answer;
    if (damagesHyperLogLog(world, line)) {
      return undefined;
    }
    world.events = [];
    const actual = answerHere(world, line, version);
    events.push(
      ...world.events
        // Those wake who waits, and are not published.
        .filter(({ eventClass }) => eventClass !== "-")
        .filter(({ event }) => event !== "setbit" || !lacksEvent(line, expected))
        .map(({ event, key, databaseIndex }) => `${event} ${latin1(key)}@${databaseIndex}`),
    );
    const verdict = judge(line, expected, actual);
    if (verdict === "different") {
      return { lines: lines.slice(0, at + 1), way, expected, actual };
    }
    if (verdict === "apart") {
      return undefined;
    }
  }
  const expected = eventsThere(pushed).filter(isComparedEvent);
  const actual = events.filter(isComparedEvent);
  return version === 2 || String(expected) === String(actual)
    ? undefined
    : { lines, way, expected, actual };
}

/** Leaves out what the difference does not need. */
async function shortest(server: RedisServer, found: Difference): Promise<Difference> {
  let best = found;
  for (let size = best.lines.length >> 1; size > 0; size = size === 1 ? 0 : size >> 1) {
    for (let at = 0; at < best.lines.length;) {
      const rest = [...best.lines.slice(0, at), ...best.lines.slice(at + size)];
      const smaller = await difference(server, rest, best.way);
      if (smaller === undefined) {
        at += size;
      } else {
        best = smaller;
      }
    }
  }
  return best;
}

export async function compareSequence(
  server: RedisServer,
  seed: number,
): Promise<Difference | undefined> {
  const way: Way = { version: seed % 2 === 0 ? 2 : 3, isTogether: seed % 4 < 2 };
  const found = await difference(server, drawSequence(new SeededRng(seed)), way);
  return found === undefined ? undefined : shortest(server, found);
}

export function describeDifference({ lines, way, expected, actual }: Difference): string {
  const shown = lines.map((line) => `  ${line.map((arg) => quoted(arg)).join(" ")}`);
  return [
    `protocol version ${way.version}${way.isTogether ? ", in one transaction" : ""}`,
    ...shown,
    `redis-server: ${JSON.stringify(expected)}`,
    `here:         ${JSON.stringify(actual)}`,
  ].join("\n");
}

export function quoted(arg: string): string {
  return /^[\w.:*-]+$/.test(arg) ? arg : JSON.stringify(arg);
}
