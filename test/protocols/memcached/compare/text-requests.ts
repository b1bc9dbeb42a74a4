// Random requests of the text protocol, meta commands among them.

import type { SeededRng } from "../../../../src/base/index.ts";
import type { Dialect } from "./compare.ts";

const keys = ["a", "b", "c:1", "d"];
const casWord = "<cas>";
const olderCasWord = "<older>";

const values = [
  "",
  "1",
  "99",
  "abc",
  "9223372036854775807",
  " 7 ",
  "-1",
  "x y",
  "0012",
  "5 apples",
];
const times = ["0", "0", "100", "1000000", "2592001", "-1"];
/** Debian's memcached takes the value of a line that it refuses for commands, so none is drawn. */
const flags = ["0", "0", "7", "65535", "4294967295", "4294967296"];
const deltas = ["0", "1", "9", "18446744073709551615", "-1", "x", "99999999999999999999"];

type Draw = <T>(list: readonly T[]) => T;

function stored(pick: Draw, head: string, tail = ""): string {
  const value = pick(values);
  const noreply = pick(["", "", "", " noreply"]);
  return `${head} ${value.length}${tail}${noreply}\r\n${value}\r\n`;
}

const orderOf = (flag: string): number => (flag.startsWith("T") ? 0 : flag.startsWith("N") ? 1 : 2);

/** Some of the flags, in any order; but what sets an expiry stands before what reads it. */
function some(rng: SeededRng, list: readonly string[]): string {
  const chosen = list.filter(() => rng.below(4) === 0);
  return chosen
    .sort(() => rng.below(3) - 1)
    .sort((a, b) => orderOf(a) - orderOf(b))
    .map((flag) => ` ${flag}`)
    .join("");
}

function text(rng: SeededRng, pick: Draw): string {
  const key = pick(keys);
  switch (rng.below(10)) {
    case 0:
    case 1:
    case 2:
      return stored(
        pick,
        `${pick(["set", "set", "add", "replace", "append", "prepend"])} ${key} ${pick(flags)} ${pick(times)}`,
      );
    case 3:
      return stored(pick, `cas ${key} ${pick(flags)} 0`, ` ${pick([casWord, olderCasWord, "0"])}`);
    case 4:
      return `incr ${key} ${pick(deltas)}\r\n`;
    case 5:
      return `decr ${key} ${pick(deltas)}\r\n`;
    case 6:
      return `${pick(["touch KEY", "gat", "gats"]).replace("KEY", key)} ${pick(times)} ${key}\r\n`;
    case 7:
      return `delete ${key}${pick(["", "", " 0", " 5", " noreply", " 0 noreply", " 0 0"])}\r\n`;
    case 8:
      return `${pick(["get", "gets"])} ${key} ${pick(keys)}\r\n`;
    default:
      return pick([
        "get\r\n",
        "\r\n",
        "flush_all\r\n",
        "flush_all 0 noreply\r\n",
        "flush_all x\r\n",
        "touch a\r\n",
        "incr a\r\n",
        "verbosity 1\r\n",
        "GET a\r\n",
        `get ${"k".repeat(251)}\r\n`,
        `  get  ${key}   d \r\n`,
        "set a 0 0 2\r\nabc\r\n",
      ]);
  }
}

function meta(rng: SeededRng, pick: Draw): string {
  const key = pick(keys);
  const common = ["k", "q", `O${rng.below(100)}`];
  const time = pick(times);
  const cas = pick([`C${casWord}`, `C${casWord}`, `C${olderCasWord}`, "C0"]);
  switch (rng.below(7)) {
    case 0:
    case 1: {
      const asked = ["v", "v", "c", "f", "s", "t", `T${time}`, "N60", "R30", "R5000"];
      return `mg ${key}${some(rng, [...asked, ...common])}\r\n`;
    }
    case 2:
    case 3: {
      const value = pick(values);
      const mode = pick(["ME", "MA", "MP", "MR", "MS", "MX", "M"]);
      const set = ["c", `F${pick(flags.slice(0, 5))}`, `T${time}`, cas, "I", mode, ...common];
      return `ms ${key} ${value.length}${some(rng, set)}\r\n${value}\r\n`;
    }
    case 4:
      return `md ${key}${some(rng, [cas, "I", `T${time}`, ...common])}\r\n`;
    case 5: {
      const count = ["v", "c", "t", "N60", "J13", `D${pick(deltas)}`, "MI", cas, `T${time}`];
      return `ma ${key}${some(rng, [...count, "k", "O1"])}\r\n`;
    }
    default:
      return pick([
        "mg\r\n",
        "mg a v v\r\n",
        "mg a !\r\n",
        "ms a\r\n",
        "ms a 1 !\r\nx\r\n",
        "md a v v\r\n",
        "mg YWJj b k v\r\n",
        "ms YWJj 1 b k\r\nx\r\n",
        `mg a O${"o".repeat(40)}\r\n`,
      ]);
  }
}

export const textDialect: Dialect = {
  keys,
  flush: "flush_all\r\n",
  fence: "mn\r\n",
  fenceAnswer: "MN\r\n",
  casWord,
  olderCasWord,
  firstCas: "1",
  draw(rng) {
    const pick: Draw = (list) => list[rng.below(list.length)] as (typeof list)[number];
    return rng.below(2) === 0 ? text(rng, pick) : meta(rng, pick);
  },
  storesExpired: (request) => /^ms .* T(?:-1|2592001)\b/.test(request),
  casOf(answer) {
    const told = /^(?:VALUE \S+ \d+ \d+ |(?:HD|VA)[^\r]* c)(\d+)/.exec(answer)?.[1];
    return told === "0" ? undefined : told;
  },
  comparable: (answer) =>
    answer
      .replaceAll(/^(VALUE \S+ \d+ \d+) \d+/gm, "$1 cas")
      .replaceAll(/ c[1-9]\d*(?=[ \r])/g, " c+")
      .replaceAll(/ t\d+(?=[ \r])/g, " t+"),
  countedKey(request) {
    const counted = /^(?:inc|dec)r (\S+)|^ma (\S+)/.exec(request);
    return counted?.[1] ?? counted?.[2];
  },
  set: (key, value) => `set ${key} 3 0 ${value.length}\r\n${value}\r\n`,
  get: (key) => `get ${key}\r\n`,
};
