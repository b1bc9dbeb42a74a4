// get, put, del and watch with --redis. They print as they do for etcd's keys.

import { compareBytes, emptyBytes, equalBytes } from "../../../base/index.ts";
import {
  DeleteRangeResponse,
  Event,
  KeyValue,
  PutResponse,
  RangeResponse,
  WatchResponse,
} from "../../../wire/index.ts";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { visible } from "../../output/visible.ts";
import { connectToCluster } from "../../transfer/redis/redis-connection.ts";
import { RedisDatabase } from "../../transfer/redis/redis-database.ts";
import { keyOf, type RedisVariant } from "./access.ts";
import { jsonType, readValues } from "./values.ts";

/** In byte order. */
export async function listKeys(
  context: Context,
  database: RedisDatabase,
  prefix: Uint8Array,
): Promise<Uint8Array[]> {
  using progress = context.progress("reading keys");
  const keys: Uint8Array[] = [];
  for await (const page of database.pages(prefix)) {
    progress.count(keys.push(...page), "keys");
  }
  return keys.sort(compareBytes);
}

export const redisGet: RedisVariant = {
  flagNames: ["prefix", "limit", "keys-only", "count-only", "print-value-only"],
  example: "get --redis session: --prefix --keys-only",
  async run(context, argv, database) {
    const key = keyOf("get", positionals(argv));
    const printer = context.printer(isSet(argv, "print-value-only"));
    const existing = async () => ((await database.run(["EXISTS", key])) === 1 ? [key] : []);
    const all = await (isSet(argv, "prefix") ? listKeys(context, database, key) : existing());
    const keys = isSet(argv, "count-only")
      ? []
      : all.slice(0, wholeFlag(argv, "limit") || all.length);
    const pairs = isSet(argv, "keys-only")
      ? keys.map((each) => ({ key: each, value: emptyBytes }))
      : await readValues(database, keys);
    const kvs = pairs.map((pair) => KeyValue.create({ key: pair.key, value: pair.value }));
    const more = keys.length > 0 && keys.length < all.length;
    printer.get(RangeResponse.create({ kvs, count: all.length, more }));
  },
};

/** The command that replaces a value of this type, and keeps its expiry. Throws CommandError. */
export function replacing(
  key: Uint8Array,
  type: string,
  value: Uint8Array,
): (string | Uint8Array)[] {
  if (type !== jsonType && type !== "string" && type !== "none") {
    const text = `${visible(key)} is of the type ${type}, and only strings and JSON can be written`;
    throw new CommandError(exitCodes.error, text, "redis-cli changes its elements");
  }
  // With GET it fails for a key that has got another type meanwhile.
  return type === jsonType ? ["JSON.SET", key, "$", value] : ["SET", key, value, "KEEPTTL", "GET"];
}

/** `requestOf` reads the key and the value as for etcd. */
export function redisPut(
  requestOf: (
    context: Context,
    argv: Arguments,
  ) => Promise<{ key?: Uint8Array; value?: Uint8Array }>,
): RedisVariant {
  return {
    flagNames: [],
    example: "put --redis --db=2 greeting hello",
    async run(context, argv, database) {
      const { key = emptyBytes, value = emptyBytes } = await requestOf(context, argv);
      const printer = context.printer();
      await database.run(replacing(key, (await database.run(["TYPE", key])) as string, value));
      printer.put(PutResponse.create({}));
    },
  };
}

export const redisDel: RedisVariant = {
  flagNames: ["prefix"],
  example: "del --redis session: --prefix",
  async run(context, argv, database) {
    const key = keyOf("del", positionals(argv));
    const printer = context.printer();
    using progress = context.progress("deleting");
    let deleted = 0;
    for await (const page of isSet(argv, "prefix") ? database.pages(key) : [[key]]) {
      deleted += await database.delete(page);
      progress.count(deleted, "keys");
    }
    progress.end();
    printer.del(DeleteRangeResponse.create({ deleted }));
  },
};

/**
 * Client tracking names the changed keys, and needs no setting of the member as keyspace events
 * would. Their values are read afterwards, so changes in quick succession show as the last one.
 */
export async function* changesOf(
  context: Context,
  database: RedisDatabase,
  key: Uint8Array,
  isPrefix: boolean,
): AsyncGenerator<WatchResponse, void> {
  using connection = await connectToCluster(context.connection);
  const listener = await RedisDatabase.select(connection, 0);
  const id = (await listener.run(["CLIENT", "ID"])) as number;
  await listener.run(["CLIENT", "TRACKING", "ON", "REDIRECT", String(id), "BCAST", "PREFIX", key]);
  const messages = connection.messages();
  await listener.run(["SUBSCRIBE", "__redis__:invalidate"]);
  for await (const [message] of messages) {
    if (message === null) {
      context.io.errorLine("any key may have changed: a database was flushed or swapped");
    }
    const keys = ((message ?? []) as Uint8Array[]).filter(
      (each) => isPrefix || equalBytes(each, key),
    );
    const values = new Map(
      (await readValues(database, keys)).map((found) => [found.key, found.value]),
    );
    const events = keys.map((each) =>
      Event.create({
        type: values.has(each) ? 0 : 1,
        kv: KeyValue.create({ key: each, value: values.get(each) ?? emptyBytes }),
      }),
    );
    if (events.length > 0) {
      yield WatchResponse.create({ events });
    }
  }
}
