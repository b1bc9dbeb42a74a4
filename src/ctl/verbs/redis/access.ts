// --redis: makes a verb on keys act on those of Redis clients, and hints at it where it is missing.

import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { boolFlag, numberFlag, type Verb } from "../../command-line/verb.ts";
import { visible } from "../../output/visible.ts";
import { bytesOf } from "../../terminal/raw-text.ts";
import { connectToCluster } from "../../transfer/redis/redis-connection.ts";
import { RedisDatabase } from "../../transfer/redis/redis-database.ts";

export interface RedisVariant {
  /** Of the verb's flags, those that have a meaning for Redis' keys. */
  readonly flagNames: readonly string[];
  readonly example: string;
  run(context: Context, argv: Arguments, database: RedisDatabase): Promise<void>;
}

/** The names under which roles are granted Redis' keys. People take them for the keys. */
const grantedName = /^redis\/(\d{1,2})\/(.*)$/s;

export function withRedis(verb: Verb, variant: RedisVariant): Verb {
  return {
    ...verb,
    examples: [...verb.examples, variant.example],
    flags: [
      ...verb.flags,
      boolFlag("redis", "The keys of Redis clients instead"),
      numberFlag("db", "Their database", { default: "0" }),
    ],
    async run(context, argv) {
      const given = (name: string): boolean => argv[name] !== undefined;
      if (!isSet(argv, "redis")) {
        if (given("db")) {
          throw new CommandError(exitCodes.badArguments, "--db needs --redis");
        }
        hintAtGrantedName(context, verb.name, positionals(argv)[0] ?? "");
        return verb.run(context, argv);
      }
      const useless = verb.flags.find(
        ({ name }) => given(name) && !variant.flagNames.includes(name),
      );
      if (useless !== undefined) {
        throw new CommandError(
          exitCodes.badArguments,
          `--${useless.name} cannot be used with --redis`,
        );
      }
      using connection = await connectToCluster(context.connection);
      await variant.run(
        context,
        argv,
        await RedisDatabase.select(connection, wholeFlag(argv, "db")),
      );
    },
  };
}

function hintAtGrantedName({ io }: Context, verb: string, name: string): void {
  const [, database, key = ""] = grantedName.exec(name) ?? [];
  if (database !== undefined) {
    const line = `${verb} --redis --db=${database} ${visible(bytesOf(key))}`;
    io.errorLine(`Hint: Redis clients do not see this key of etcd; for theirs: ${line}`);
  }
}

/**
 * For a verb that has found nothing among etcd's keys. Only people are told, so that scripts pay
 * for no second connection.
 */
export async function hintAtRedis(
  context: Context,
  key: Uint8Array,
  isPrefix: boolean,
): Promise<void> {
  if (!context.io.terminal.errors.isTerminal) {
    return;
  }
  try {
    using connection = await connectToCluster(context.connection);
    const database = await RedisDatabase.select(connection, 0);
    // A search for a prefix would read all keys.
    if ((await database.run(isPrefix ? ["DBSIZE"] : ["EXISTS", key])) !== 0) {
      context.io.errorLine(
        `Hint: Redis clients have ${isPrefix ? "keys of their own" : "such a key"}; add --redis`,
      );
    }
  } catch (error) {
    // The server may be etcd, or this user may not ask.
    if (!(error instanceof CommandError)) {
      throw error;
    }
  }
}

/** The one argument of a verb. */
export function keyOf(verb: string, words: readonly string[]): Uint8Array {
  const [key, ...rest] = words;
  if (key === undefined || rest.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      `${verb} --redis needs one key, or with --prefix its beginning`,
    );
  }
  return bytesOf(key);
}
