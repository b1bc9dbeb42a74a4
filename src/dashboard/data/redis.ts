// The dashboard's endpoints for Redis: reads of keys and elements, and commands.

import type { Caller } from "../../base/index.ts";
import type { HttpRequest } from "../../net/http/index.ts";
import type {
  CommandReplies,
  CommandRequest,
  ElementPage,
  ElementSearch,
  InspectedElement,
  InspectedKey,
  InspectedValue,
  KeyPage,
  KeyPlace,
  RequestOrigin,
  Search,
} from "../../protocols/redis/inspection/shapes.ts";
import { MalformedError, type PageRequest, toBase64 } from "./request.ts";

/** What src/protocols/redis tells; the composition root brings them together. */
export interface RedisData {
  readonly waitingCommands: ReadonlySet<string>;
  keys(caller: Caller, databaseIndex: number, search: Search): Promise<KeyPage>;
  describe(
    caller: Caller,
    databaseIndex: number,
    names: readonly Uint8Array[],
  ): Promise<readonly InspectedKey[]>;
  value(caller: Caller, place: KeyPlace, isWhole: boolean): Promise<InspectedValue | undefined>;
  elements(
    caller: Caller,
    place: KeyPlace,
    type: string,
    search: ElementSearch,
  ): Promise<ElementPage | undefined>;
  element(
    caller: Caller,
    place: KeyPlace,
    type: string,
    id: Uint8Array,
  ): Promise<InspectedElement | undefined>;
}

export type RunRedisCommands = (
  origin: RequestOrigin,
  request: CommandRequest,
) => Promise<CommandReplies>;

const databaseIndexMax = 15;
const patternsMax = 2;
/** The time of a match grows with it. */
const patternLengthMax = 1_024;
const describedKeysMax = 1_000;

type Read = (request: PageRequest, caller: Caller) => Promise<object | undefined>;

/** By their names. What does not exist is answered with null. */
export function redisReads(
  redis: RedisData,
): [string, (request: PageRequest, caller: Caller) => Promise<unknown>][] {
  const reads: Readonly<Record<string, Read>> = {
    "redis-keys": (request, caller) => redis.keys(caller, databaseOf(request), searchOf(request)),
    "redis-describe": (request, caller) =>
      redis.describe(caller, databaseOf(request), request.bytesList("keys", describedKeysMax)),
    "redis-value": (request, caller) =>
      redis.value(caller, placeOf(request), request.flag("isWhole")),
    "redis-elements": (request, caller) =>
      redis.elements(caller, placeOf(request), request.text("type"), {
        ...searchOf(request),
        from: request.text("from"),
        isReverse: request.flag("isReverse"),
      }),
    "redis-element": (request, caller) =>
      redis.element(caller, placeOf(request), request.text("type"), request.bytes("id")),
  };
  return Object.entries(reads).map(([name, read]) => [
    name,
    async (request, caller) => withBase64((await read(request, caller)) ?? null),
  ]);
}

/** Runs `commands`, which are lists of words, or else the lines of `text`. */
export async function redisCommands(
  run: RunRedisCommands,
  request: PageRequest,
  http: HttpRequest,
  isReadOnly: boolean,
): Promise<unknown> {
  const { address, isEncrypted = false, isLocalOrCertified = false } = http.peer;
  const token = http.header("authorization");
  const origin = { address, token, isEncrypted, isLocalOrCertified, onClosed: http.onClosed };
  const version = (name: string): number => request.count(name, Number.MAX_SAFE_INTEGER);
  const watched = request.has("revision")
    ? { key: request.bytes("key"), revision: version("revision"), spaceMark: version("spaceMark") }
    : undefined;
  const commands = request.has("commands") ? request.bytesLists("commands") : request.text("text");
  return withBase64(
    await run(origin, { databaseIndex: databaseOf(request), commands, watched, isReadOnly }),
  );
}

function databaseOf(request: PageRequest): number {
  const index = request.has("database") ? request.count("database", databaseIndexMax + 1) : 0;
  if (index > databaseIndexMax) {
    throw new MalformedError(`the databases are 0 to ${databaseIndexMax}`);
  }
  return index;
}

function placeOf(request: PageRequest): KeyPlace {
  return { databaseIndex: databaseOf(request), key: request.bytes("key") };
}

function searchOf(request: PageRequest): Search {
  const patterns = request.texts("patterns", patternsMax);
  if (patterns.some(({ length }) => length > patternLengthMax)) {
    throw new MalformedError("the search is too long");
  }
  const exact = request.has("exact") ? request.bytes("exact") : undefined;
  return { patterns, exact, after: request.bytes("after") };
}

function withBase64(value: unknown): unknown {
  if (value instanceof Uint8Array) {
    return toBase64(value);
  }
  if (typeof value !== "object" || value === null) {
    return value;
  }
  return Array.isArray(value)
    ? value.map(withBase64)
    : Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withBase64(each)]));
}
