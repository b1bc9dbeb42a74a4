// A client that sends random commands of all types on keys that nobody else uses. Each reply must
// be that of a store which has all in memory, never fails, and executes every command in one step.
// After a write without an answer the client takes other keys, since it may still happen.

import { type SeededRng, utf8 } from "../../../src/base/index.ts";
import { isWrite } from "../../../src/protocols/redis/commands/command.ts";
import { loggedCommands } from "../../../src/protocols/redis/commands/index.ts";
import type { Reply } from "../../../src/protocols/redis/resp/reply.ts";
import { families, keyNames, readers, values } from "../../protocols/redis/compare/families.ts";
import { type Draw, Template, templatesOf } from "../../protocols/redis/compare/templates.ts";
import { drawLine } from "../../protocols/redis/replicas/workload.ts";
import { CommandWorld } from "../../protocols/redis/support/command-world.ts";
import { textOf } from "../../protocols/redis/support/reply-text.ts";
import type { Marks } from "../marks.ts";
import { pick } from "../options.ts";
import { demand } from "../violation.ts";
import type { SimulatedClient, Words } from "./simulated-client.ts";

const databaseIndex = 3;
/** On the same keys. */
const turnsMax = 60;

/** These depend on time or chance, or reach the data of others. */
const unsuited = new RegExp(
  "^(P?TTL|P?EXPIRETIME|OBJECT|XINFO|XPENDING|XCLAIM|XAUTOCLAIM|SPOP|\\w*RAND\\w*|" +
    "KEYS|SCAN|MOVE|SWAPDB|FLUSH\\w*|EVAL\\w*|FCALL\\w*|FUNCTION) |^COPY .* DB |^EXPIRE .* [GL]T",
);

/** Few random keys have a record for each element, so these are scheduled separately. */
const bulk = /store$|^(copy|linsert|lrem|ltrim|zremrange)/;
/** By the first letter of a key. */
const fillers: Readonly<Record<string, Template>> = {
  l: new Template("RPUSH KEY <many> {<member>}+"),
  u: new Template("SADD KEY <many> {<member>}+"),
  z: new Template("ZADD KEY <scored>"),
};

const keys = new Set([...keyNames, "same"]);
const [general = [], ...ofTypes] = families
  .filter(({ texts }) => !texts.some((text) => text.startsWith("FUNCTION")))
  .map(({ texts }) => texts.flatMap(templatesOf));
const bulkOfTypes = [general, ...ofTypes]
  .map((all) => all.filter(({ name }) => bulk.test(name)))
  .filter((some) => some.length > 0);

/** A dozen of them are too many for one record. */
const long = (number: number): string => `m${number}`.padEnd(200, ".");

function dozen(words: (number: number) => readonly string[]): Draw {
  return (rng) => {
    const first = rng.below(12);
    return Array.from({ length: 12 }, (_, at) => words(first + at)).flat();
  };
}

const drawn: Readonly<Record<string, Draw>> = {
  ...values,
  member: (rng) => (rng.below(3) === 0 ? long(rng.below(24)) : (values["member"] as Draw)(rng)),
  many: dozen((number) => [long(number)]),
  pairs: dozen((number) => [long(number), String(number)]),
  scored: dozen((number) => [String(number % 5), long(number)]),
  // No run lasts so many milliseconds.
  seconds: (rng) => pick(rng, ["90000000", "90000000", "0", "x"]),
};

export class OwnKeys {
  readonly #marks: Marks;
  #model = new CommandWorld();
  #templates: readonly Template[] = [];
  /** The command lines of the next actions. */
  #planned: Words[][] = [];
  #turnsLeft = 0;
  #generation = 0;

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  async play(client: SimulatedClient): Promise<void> {
    const { rng } = client;
    if (this.#turnsLeft-- <= 0) {
      await this.#takeOtherKeys(client);
      return;
    }
    if (this.#planned.length === 0) {
      this.#planned = rng.below(6) === 0 ? this.#planBulk(rng) : [this.#drawLines(rng)];
    }
    const lines = (this.#planned.shift() as Words[]).map((line) => this.#withOwnKeys(line));
    const expected = lines.map((line) => this.#execute(line));
    const { call, done } = client.exchange(databaseIndex, lines);
    await done;
    if (!call.isAnswered) {
      this.#turnsLeft = lines.some(changesData) ? 0 : this.#turnsLeft;
      return;
    }
    lines.forEach((line, at) => {
      const [told, right] = [call.replies?.[at], textOf(expected[at] ?? null)];
      demand(
        told === right,
        () => `${shown(line)} was answered ${shown(told)}, not ${shown(right)}`,
      );
    });
    this.#marks.count("redis reply compared", lines.length);
  }

  async #takeOtherKeys(client: SimulatedClient): Promise<void> {
    const old = [...keys].map((key) => this.#own(key));
    this.#generation++;
    this.#planned = [];
    this.#model = new CommandWorld();
    this.#templates = pick(client.rng, ofTypes);
    this.#turnsLeft = turnsMax;
    await client.send(databaseIndex, ["DEL", ...old]).done;
  }

  #own(word: string): string {
    return keys.has(word) || /^[ow]_/.test(word) ? `${this.#generation}:${word}` : word;
  }

  #withOwnKeys([name, ...args]: Words): Words {
    return [name, ...args.map((word) => this.#own(word))];
  }

  #drawLines(rng: SeededRng): Words[] {
    return Array.from({ length: pick(rng, [1, 1, 2, 8]) }, () =>
      drawFrom(rng, () => (rng.below(8) === 0 ? general : this.#templates)),
    );
  }

  /** Fills the keys of a command, sends it alone, and reads them. */
  #planBulk(rng: SeededRng): Words[][] {
    const line = drawFrom(rng, () => pick(rng, bulkOfTypes));
    const used = [...new Set(line)].filter((key) => keys.has(key) && key.charAt(0) in fillers);
    const forEachKey = (wordsOf: (letter: string) => readonly string[]): Words[] =>
      used.map((key) => {
        const [name, , ...args] = wordsOf(key.charAt(0));
        return [name as string, key, ...args];
      });
    const filling = forEachKey((letter) => drawLine(fillers[letter] as Template, rng, drawn));
    const reading = forEachKey((letter) => (readers[letter] as string).split(" "));
    return [filling, [line], reading].filter((lines) => lines.length > 0);
  }

  #execute([name, ...args]: Words): Reply {
    return this.#model.execute(databaseIndex, name.toLowerCase(), args.map(utf8));
  }
}

function drawFrom(rng: SeededRng, templates: () => readonly Template[]): Words {
  for (;;) {
    const line = drawLine(pick(rng, templates()), rng, drawn);
    if (!unsuited.test(`${line.join(" ")} `)) {
      return line as [string, ...string[]];
    }
  }
}

function changesData([name, ...args]: Words): boolean {
  const command = loggedCommands.get(name.toLowerCase());
  return command !== undefined && isWrite(command, args.map(utf8));
}

function shown(value: unknown): string {
  return JSON.stringify(value).replaceAll(/\.{100,}/g, "...");
}
