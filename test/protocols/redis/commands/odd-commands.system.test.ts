// Connection and server commands with random arguments never crash a member or hit an internal
// error.

import { connect } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { sessionCommands } from "../../../../src/protocols/redis/admin/commands.ts";
import { settingNames } from "../../../../src/protocols/redis/admin/config/setting-table.ts";
import { ClusterProcesses, type MemberProcess } from "../../../support/processes.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { type CommandLine, encodeLines } from "../compare/connection.ts";

const seed = chosenSeed();
const rng = new SeededRng(seed);
const parts = [1, 2, 3, 4, 5];
const connectionsEach = 120;
const together = 6;
const linesEach = 20;

const inherited = ["constructor", "__proto__", "toString"];
const numbers =
  "0 1 2 3 -1 16 1.5 1e308 nan inf 2147483648 9007199254740993 -9223372036854775808".split(" ");
const texts = ["", "a b", "\r\n", "\xff\0", "*", "[", "%", "x".repeat(5_000), "__keyspace@0__:k"];
const options = (
  "k on off yes no all reset default mymaster id type user addr laddr maxage skipme normal pubsub " +
  "redirect prefix bcast optin optout noloop auth setname lib-name filterby pattern aclcat samples " +
  "command get sort eval xread zunion streams store config|get 127.0.0.1:1"
).split(" ");
const vocabularies = [inherited, numbers, texts, options, options, [...settingNames.keys()]];
const ordinary = ["set k 1", "get k", "del k", "multi", "exec", "exec", "hello 3", "reset"];

/** They make clients wait for as long as they are told. */
const waiting = new Set(["client pause", "debug sleep"]);
const forms = sessionCommands
  .flatMap(
    ({ name, arity, subcommands }) =>
      subcommands
        ?.values()
        .map((each) => ({ words: [name, each.name], arity: each.arity }))
        .toArray() ?? [{ words: [name], arity }],
  )
  .filter(({ words }) => !waiting.has(words.join(" ")));

function randomLine(): CommandLine {
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  if (rng.below(5) === 0) {
    return pick(ordinary).split(" ");
  }
  const { words, arity } = pick(forms);
  const length = (arity < 0 ? rng.below(4) - arity : arity) - words.length;
  return [...words, ...Array.from({ length }, () => pick(pick(vocabularies)))];
}

/** All that is answered until the connection ends, which another client may have asked for. */
function answersTo(
  { options: { clientPort } }: MemberProcess,
  lines: readonly CommandLine[],
): Promise<string> {
  return new Promise((resolve) => {
    let text = "";
    connect(clientPort, "127.0.0.1")
      .on("data", (chunk) => (text += chunk.toString("latin1")))
      .on("error", () => undefined)
      .on("close", () => resolve(text))
      .end(encodeLines(lines), "latin1");
  });
}

let cluster: ClusterProcesses;
let member: MemberProcess;

beforeAll(async () => {
  cluster = await ClusterProcesses.start(1);
  [member] = cluster.members as [MemberProcess];
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

test("a member takes no inherited property for a setting", async () => {
  for (const name of inherited) {
    expect(await answersTo(member, [["config", "set", name, "1"]])).toMatch(/^-ERR Unknown option/);
    expect(await answersTo(member, [["debug", "protocol", name]])).toMatch(/^-ERR Wrong protocol/);
  }
});

test.each(parts)(`it answers or refuses all of them, part %i (seed ${seed})`, async () => {
  for (let count = 0; count < connectionsEach; count += together) {
    const dialogs = Array.from({ length: together }, () =>
      Array.from({ length: linesEach }, () => randomLine()),
    );
    const answers = await Promise.all(dialogs.map((lines) => answersTo(member, lines)));
    expect(answers.join("").includes("internal error"), member.log).toBe(false);
    expect(await answersTo(member, [["ping"]]), member.log).toBe("+PONG\r\n");
  }
});
