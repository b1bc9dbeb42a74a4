// Requests that are mostly well formed, with numbers at the edges of their types and odd names.
// Texts stand for bytes, as Latin-1.

import type { Rng } from "../../src/base/index.ts";
import { commands } from "../../src/protocols/redis/commands/index.ts";
import { pick } from "../sim/options.ts";

const edges = [31n, 32n, 48n, 53n, 63n, 64n].flatMap((bits) =>
  [2n ** bits - 1n, 2n ** bits, 2n ** bits / 1_000n + 1n, -(2n ** bits)].map(String),
);
const malformed = ["", "1.5", "1e3", "0x10", "-0", "-1", "NaN", "Infinity"];
const names = ["app:a", "app:b", "app:a", "other", "__proto__", "YQ==", "\xff", "*"];

/** `#` stands for a number, and `@` for a name. */
const memcachedForms = [
  ...["set", "add", "append"].map((verb) => `${verb} @ # # 1\r\n7`),
  "set @ 0 0 #\r\n7",
  "cas @ 0 0 1 #\r\n7",
  "ms @ 1 C# F# T# I\r\n7",
  ...["gets @", "gat # @", "touch @ #", "incr @ #", "decr @ #", "delete @", "flush_all #"],
  ...["mg @ v t c T#", "mg @ N# R#", "ma @ N# J# D# v", "ma @ C# T#", "md @ I T# C#", "me @"],
  ...["stats cachedump # #", "lru_crawler metadump all", "stats detail dump", "verbosity #"],
];
const redisNames = [...commands.keys(), "hello", "multi", "exec", "watch", "select", "subscribe"];
const redisWords = [
  "EX",
  "PXAT",
  "COUNT",
  "LIMIT",
  "FIELDS",
  "MAXLEN",
  "STREAMS",
  "LEFT",
  "$",
  "+",
];
const dashboardPaths = [
  "keys",
  "search",
  "leases",
  "users",
  "hour",
  "deletion",
  "redis-keys",
  "redis-value",
  "redis-elements",
];
const gatewayPaths = ["kv/range", "kv/put", "kv/deleterange", "lease/grant", "lease/timetolive"];
const paths = [
  ...dashboardPaths.map((path) => `/dashboard/data/${path}`),
  ...gatewayPaths.map((path) => `/v3/${path}`),
];
const fields = ["key", "limit", "revision", "TTL", "ID", "after", "exact", "prefix", "database"];

export const protocols = ["text", "binary", "redis", "http"] as const;
export type Protocol = (typeof protocols)[number];

export interface Login {
  readonly name: string;
  readonly password: string;
  readonly token: string;
}

function packet(opcode: number, extras: string, key: string, value: string, cas = ""): string {
  const header = Buffer.alloc(24);
  header.set([0x80, opcode, 0, key.length, extras.length]);
  header.writeUInt32BE(extras.length + key.length + value.length, 8);
  header.write(cas, 16, "latin1");
  return header.toString("latin1") + extras + key + value;
}

function resp(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

export class OddRequests {
  readonly #rng: Rng;
  readonly #login: Login | undefined;

  constructor(rng: Rng, login: Login | undefined) {
    this.#rng = rng;
    this.#login = login;
  }

  /** All that one connection sends. */
  conversation(protocol: Protocol): string {
    const requests = Array.from({ length: 1 + this.#rng.below(12) }, () => this.#request(protocol));
    return this.#opening(protocol) + requests.join("");
  }

  #opening(protocol: Protocol): string {
    if (this.#login === undefined) {
      return "";
    }
    const { name, password } = this.#login;
    return {
      text: `set login 0 0 ${name.length + 1 + password.length}\r\n${name} ${password}\r\n`,
      binary: packet(0x21, "", "PLAIN", `\0${name}\0${password}`),
      redis: resp(["AUTH", name, password]),
      http: "",
    }[protocol];
  }

  #request(protocol: Protocol): string {
    const rng = this.#rng;
    switch (protocol) {
      case "text":
        return `${pick(rng, memcachedForms)}\r\n`.replaceAll(/[#@]/g, (sign) =>
          sign === "#" ? this.#number() : pick(rng, names),
        );
      case "binary": {
        const filled = (length: number): string => pick(rng, ["\0", "\x7f", "\xff"]).repeat(length);
        const extras = filled(pick(rng, [0, 4, 8, 20]));
        return packet(rng.below(0x23), extras, pick(rng, names), filled(rng.below(2)), filled(8));
      }
      case "redis": {
        const word = (): string =>
          rng.below(2) === 0 ? this.#number() : pick(rng, pick(rng, [names, redisWords]));
        const rest = Array.from({ length: rng.below(5) }, word);
        return resp([pick(rng, redisNames), pick(rng, names), ...rest]);
      }
      case "http":
        return this.#post();
    }
  }

  #post(): string {
    const rng = this.#rng;
    const value = (): string =>
      pick(rng, [this.#number(), `"${this.#number()}"`, '"YXBwOmE="', "[]", "null"]);
    const members = Array.from({ length: rng.below(3) }, () => `"${pick(rng, fields)}":${value()}`);
    const body = `{${members.join(",")}}`;
    const login = this.#login === undefined ? [] : [`Authorization: ${this.#login.token}`];
    const head = ["Host: 127.0.0.1", `Content-Length: ${body.length}`, ...login];
    return [`POST ${pick(rng, paths)} HTTP/1.1`, ...head, "", body].join("\r\n");
  }

  #number(): string {
    const rng = this.#rng;
    return pick(rng, pick(rng, [["0", "1", "2"], ["0"], edges, edges, malformed]));
  }
}
