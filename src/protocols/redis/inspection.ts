// Lists Redis keys and their values for the dashboard. It runs the read-only commands that a client
// would send, with the permissions of the dashboard's user.

import { type Caller, emptyBytes, fromUtf8, QuorateError, utf8 } from "../../base/index.ts";
import { waitingCommands } from "./admin/commands.ts";
import type { CommandRunner, DataCommand } from "./executor/contract.ts";
import { ErrorReply, type MapReply, type Reply } from "./resp/reply.ts";
import { BulkStrings } from "./resp/bulk-strings.ts";
import { bloomType, jsonType } from "../../state/keyspace/index.ts";

export interface InspectedKey {
  readonly name: Uint8Array;
  /** As TYPE answers. */
  readonly type: string;
  /** Undefined for a key without expiry. */
  readonly expiresInMs: number | undefined;
}

export interface InspectedKeys {
  readonly keys: readonly InspectedKey[];
  /** The cursor of the next page; undefined at the end. */
  readonly next: string | undefined;
}

export interface InspectedValue extends Omit<InspectedKey, "name"> {
  /** Elements, or the bytes of a string or a JSON document. */
  readonly size: number;
  /**
   * Some of the elements: fields with values, members with scores, entries with their fields. A
   * string is one row, a large one only begins there.
   */
  readonly rows: readonly (readonly Uint8Array[])[];
  readonly next: string | undefined;
}

const databaseCount = 16;
const keysPerScan = 1_000;
/** Bounds the search for a pattern that matches few keys. */
const scansMax = 20;
const rowsMax = 200;
const stringBytesMax = 64 * 1024;
const firstCursor = "0";

type MakeCommand = (name: string, ...args: readonly (string | Uint8Array)[]) => DataCommand;

export class Inspection {
  /** Blocking commands, whose durations say nothing of the member's speed. */
  readonly waitingCommands = waitingCommands;
  readonly #commands: Pick<CommandRunner, "run">;

  constructor(commands: Pick<CommandRunner, "run">) {
    this.#commands = commands;
  }

  /** How many keys each database has. */
  async databases(caller: Caller): Promise<readonly number[]> {
    const sizes = Array.from({ length: databaseCount }, (_, index) => command(index)("dbsize"));
    return (await this.#run(caller, sizes)).map(Number);
  }

  /** `pattern` as in KEYS; `after` is the `next` of the answer before, or empty. */
  async keys(
    caller: Caller,
    databaseIndex: number,
    pattern: string,
    after: string,
  ): Promise<InspectedKeys> {
    const ask = command(databaseIndex);
    const names: Uint8Array[] = [];
    let cursor = after === "" ? firstCursor : after;
    for (let scans = 0; scans < scansMax && names.length === 0; scans++) {
      const scan = ask("scan", cursor, "MATCH", pattern, "COUNT", String(keysPerScan));
      const [reply] = await this.#run(caller, [scan]);
      const [next, found] = reply as readonly [Uint8Array, readonly Uint8Array[]];
      names.push(...found);
      cursor = fromUtf8(next);
      if (cursor === firstCursor) {
        break;
      }
    }
    const about = names.flatMap((name) => [ask("type", name), ask("pttl", name)]);
    const replies = about.length === 0 ? [] : await this.#run(caller, about);
    const keys = names.map((name, at) => ({
      name,
      type: textOf(replies[2 * at]),
      expiresInMs: expiryOf(replies[2 * at + 1]),
    }));
    return {
      // They may have expired since.
      keys: keys.filter(({ type }) => type !== "none"),
      next: cursor === firstCursor ? undefined : cursor,
    };
  }

  /** Undefined for no such key. */
  async value(
    caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    after: string,
  ): Promise<InspectedValue | undefined> {
    const ask = command(databaseIndex);
    const [typeReply, timeReply] = await this.#run(caller, [ask("type", key), ask("pttl", key)]);
    const type = textOf(typeReply);
    const reader = readers[type]?.(ask, key, after);
    if (reader === undefined) {
      return undefined;
    }
    const [size, content] = await this.#run(caller, [reader.size, reader.content]);
    const { rows, next } = reader.parse(content as Reply);
    return { type, expiresInMs: expiryOf(timeReply), size: Number(size), rows, next };
  }

  async #run(caller: Caller, commands: readonly DataCommand[]): Promise<readonly Reply[]> {
    const replies = await this.#commands.run(caller, commands);
    const error = replies.find((reply) => reply instanceof ErrorReply);
    if (error !== undefined) {
      // The type of a key may have changed since it was asked for: then it is read anew later.
      throw new QuorateError(error.message.startsWith("NOPERM") ? "permissionDenied" : "timeout");
    }
    return replies;
  }
}

function command(databaseIndex: number): MakeCommand {
  return (name, ...args) => ({
    databaseIndex,
    name,
    args: args.map((arg) => (typeof arg === "string" ? utf8(arg) : arg)),
  });
}

function expiryOf(reply: Reply | undefined): number | undefined {
  const milliseconds = Number(reply);
  return milliseconds < 0 ? undefined : milliseconds;
}

interface Page {
  readonly rows: InspectedValue["rows"];
  readonly next: string | undefined;
}

/** How a type is read. */
interface TypeReader {
  readonly size: DataCommand;
  readonly content: DataCommand;
  readonly parse: (reply: Reply) => Page;
}

const readers: Readonly<
  Record<string, (ask: MakeCommand, key: Uint8Array, after: string) => TypeReader>
> = {
  string: (ask, key) => ({
    size: ask("strlen", key),
    content: ask("getrange", key, "0", String(stringBytesMax - 1)),
    parse: (reply) => ({ rows: [[reply as Uint8Array]], next: undefined }),
  }),
  [jsonType]: (ask, key) => ({
    size: ask("json.debug", "memory", key),
    content: ask("json.get", key),
    parse: (reply) => ({
      rows: [[(reply as Uint8Array | null)?.subarray(0, stringBytesMax) ?? emptyBytes]],
      next: undefined,
    }),
  }),
  [bloomType]: (ask, key) => ({
    size: ask("bf.card", key),
    content: ask("bf.info", key),
    parse: (reply) => {
      const facts = (reply as MapReply).items as readonly (string | number | null)[];
      return {
        rows: inRows(
          facts.map((fact) => utf8(String(fact ?? "none"))),
          2,
        ),
        next: undefined,
      };
    },
  }),
  hash: (ask, key, after) => scanned(ask("hlen", key), ask, "hscan", key, after, 2),
  set: (ask, key, after) => scanned(ask("scard", key), ask, "sscan", key, after, 1),
  list: (ask, key, after) =>
    ranked(ask("llen", key), after, (from, to) => ask("lrange", key, from, to)),
  zset: (ask, key, after) =>
    ranked(ask("zcard", key), after, (from, to) => ask("zrange", key, from, to, "WITHSCORES")),
  stream: (ask, key, after) => ({
    size: ask("xlen", key),
    content: ask("xrevrange", key, after === "" ? "+" : `(${after}`, "-", "COUNT", String(rowsMax)),
    parse: (reply) => {
      // A key that has gone meanwhile has a plain array.
      const items = reply instanceof BulkStrings ? reply.items : [];
      const entries = items as readonly (readonly [Uint8Array, readonly Uint8Array[]])[];
      const last = entries.length < rowsMax ? undefined : entries.at(-1)?.[0];
      return {
        rows: entries.map(([id, fields]) => [id, ...fields]),
        next: last === undefined ? undefined : fromUtf8(last),
      };
    },
  }),
};

/** Elements without an order, by a cursor; `width` of them belong together. */
function scanned(
  size: DataCommand,
  ask: MakeCommand,
  name: string,
  key: Uint8Array,
  after: string,
  width: number,
): TypeReader {
  const cursor = after === "" ? firstCursor : after;
  return {
    size,
    content: ask(name, key, cursor, "COUNT", String(rowsMax)),
    parse: (reply) => {
      const [next, items] = reply as readonly [Uint8Array, readonly Uint8Array[]];
      const cursorNext = fromUtf8(next);
      return {
        rows: inRows(items, width),
        next: cursorNext === firstCursor ? undefined : cursorNext,
      };
    },
  };
}

/** Elements by rank or index. */
function ranked(
  size: DataCommand,
  after: string,
  range: (from: string, to: string) => DataCommand,
): TypeReader {
  const from = Number(after);
  return {
    size,
    content: range(String(from), String(from + rowsMax - 1)),
    parse: (reply) => {
      const { items, shape } = reply as BulkStrings;
      const rows = inRows(items as readonly Uint8Array[], shape === "scores" ? 2 : 1);
      return { rows, next: rows.length < rowsMax ? undefined : String(from + rowsMax) };
    },
  };
}

function inRows(items: readonly Uint8Array[], width: number): Uint8Array[][] {
  return Array.from({ length: items.length / width }, (_, at) =>
    items.slice(at * width, (at + 1) * width),
  );
}

/** The text of a simple string. */
function textOf(reply: Reply | undefined): string {
  return typeof reply === "string" ? reply : "";
}
