// export and import: keys as JSON lines (transfer/json-export.ts, transfer/json-import.ts),
// those of Redis clients as files of Redis (transfer/redis), and tables (transfer/dynamodb).

import { open, rename, rm } from "node:fs/promises";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  textFlag,
  wholeFlag,
} from "../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted, textOf } from "../command-line/failure.ts";
import { boolFlag, numberFlag, type Verb, type VerbFlag, valueFlag } from "../command-line/verb.ts";
import type { Progress } from "../output/progress.ts";
import { bytesOf } from "../terminal/raw-text.ts";
import { exportTable } from "../transfer/dynamodb/export.ts";
import { importTable } from "../transfer/dynamodb/import.ts";
import { exportJson } from "../transfer/json-export.ts";
import { importJson, txnOpsDefault } from "../transfer/json-import.ts";
import { etcdOnlyFlag, refuseOtherProtocols } from "../transfer/other-protocols.ts";
import { connectToCluster } from "../transfer/redis/redis-connection.ts";
import { exportRedis } from "../transfer/redis/redis-export.ts";
import { countText } from "../transfer/redis/redis-import.ts";
import { importRedis } from "../transfer/redis/redis-import-sources.ts";
import { hasRedisScheme } from "../transfer/redis/redis-source.ts";

type Write = (piece: string | Uint8Array) => Promise<void>;

const allowStaleFlag = boolFlag(
  "allow-stale",
  "Take the base of an append-only file, a replica without its master, or a source that is written to",
);

const redisFlags = [
  boolFlag(
    "follow",
    "Copy a running server as its replica, and apply its writes until interrupted",
  ),
  boolFlag("prune", "Afterwards delete the keys and libraries that the source does not have"),
  boolFlag("verify", "Write nothing, but compare the values and expiries of all keys"),
  boolFlag("allow-shard", "Take only this node of a Redis Cluster, or the file of one"),
  boolFlag("allow-eviction", "Go on although the cluster evicts keys to make room"),
  boolFlag("skip-unsupported", "Leave out values and libraries of Redis that cannot be imported"),
];

const tableFlags = [
  valueFlag("table", "The table to read at a DynamoDB endpoint"),
  valueFlag("dest-table", "The table to write, if not that of the source; it must be new or empty"),
  valueFlag(
    "schema",
    "File with the output of aws dynamodb describe-table, to create the table by",
  ),
  boolFlag("no-manifest", "Take a file of items as a whole table, although no manifest says so"),
];

/** Those of import that are only for keys. */
const keyFlagNames = [
  ...["prefix", "dest-prefix", "no-dest-prefix", "skip-existing"],
  ...["leases", "no-leases", "max-txn-ops"],
];

/** Fails with `complaint` about the first of the flags that is given. */
function refuseFlags(argv: Arguments, names: readonly string[], complaint: string): void {
  const given = names.find((name) => argv[name] !== undefined);
  if (given !== undefined) {
    throw new CommandError(exitCodes.badArguments, `--${given} ${complaint}`);
  }
}

function namesOf(flags: readonly VerbFlag[]): string[] {
  return flags.map(({ name }) => name);
}

async function exportKeys(context: Context, argv: Arguments): Promise<void> {
  const [prefix = "", ...rest] = positionals(argv);
  if (isSet(argv, "dynamodb")) {
    refuseFlags(argv, ["redis", "rev", "etcd-only"], "cannot be used with --dynamodb");
    if (prefix === "" || rest.length > 0) {
      throw new CommandError(exitCodes.badArguments, "export --dynamodb takes one table's name");
    }
  }
  if (rest.length > 0) {
    throw new CommandError(exitCodes.badArguments, "export takes at most one argument: a prefix");
  }
  if (isSet(argv, "redis") && wholeFlag(argv, "rev") !== 0) {
    throw new CommandError(
      exitCodes.badArguments,
      "--rev cannot be used with --redis: only the current data is kept",
    );
  }
  const path = textFlag(argv, "output");
  using progress = context.progress("exporting");
  if (path === "") {
    if (isSet(argv, "redis") && context.io.terminal.output.isTerminal) {
      throw new CommandError(
        exitCodes.badArguments,
        "export --redis writes bytes that are no text",
        "name a file with --output, or redirect the output",
      );
    }
    await writeKeys(context, argv, prefix, progress, async (piece) => {
      context.io.write(piece);
      await context.io.flush();
    });
    return;
  }
  const partial = `${path}.part`;
  const interruption = context.io.interruption();
  try {
    const file = await open(partial, "w", 0o600);
    let exported: string;
    try {
      exported = await writeKeys(context, argv, prefix, progress, (piece) => {
        failIfInterrupted(interruption);
        return file.appendFile(piece);
      });
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(partial, path);
    progress.end();
    context.io.line(`${exported} exported to ${path}`);
  } catch (error) {
    await rm(partial, { force: true });
    throw asCommandError(error);
  }
}

/** Resolves with a summary. */
async function writeKeys(
  context: Context,
  argv: Arguments,
  prefix: string,
  progress: Progress,
  write: Write,
): Promise<string> {
  if (isSet(argv, "dynamodb")) {
    return exportTable(context, prefix, progress, write);
  }
  const bytes = bytesOf(prefix);
  if (isSet(argv, "redis")) {
    using source = await connectToCluster(context.connection);
    const interruption = context.io.interruption();
    const exported = await exportRedis(source, bytes, { progress, interruption, write });
    if (exported === undefined) {
      throw new CommandError(
        exitCodes.error,
        "export --redis needs a member of Quorate 0.3.0 or later: others cannot give the keys of one moment",
        "name an upgraded member with --endpoints; snapshot save works with every version",
      );
    }
    return countText(exported.keys, exported.libraries);
  }
  await refuseOtherProtocols(context, argv, prefix);
  return countText(await exportJson(context, bytes, wholeFlag(argv, "rev"), progress, write), 0);
}

async function importKeys(context: Context, argv: Arguments): Promise<void> {
  const [given, ...rest] = positionals(argv);
  if (rest.length > 0) {
    throw new CommandError(exitCodes.badArguments, "import takes at most one argument: a file");
  }
  if (isSet(argv, "dynamodb")) {
    refuseFlags(argv, ["redis", ...keyFlagNames], "cannot be used with --dynamodb");
  } else {
    refuseFlags(argv, namesOf(tableFlags), "needs --dynamodb");
  }
  if (!isSet(argv, "redis")) {
    const staleFlags = isSet(argv, "dynamodb") ? [] : [allowStaleFlag];
    refuseFlags(argv, namesOf([...staleFlags, ...redisFlags]), "needs --redis");
  }
  try {
    if (isSet(argv, "dynamodb")) {
      await importTable(context, argv, given ?? "-");
    } else if (isSet(argv, "redis")) {
      await importRedis(context, argv, given);
    } else if (hasRedisScheme(given ?? "")) {
      throw new CommandError(exitCodes.badArguments, "import takes an address only with --redis");
    } else {
      await importJson(context, argv, given ?? "-");
    }
  } catch (error) {
    throw asCommandError(error);
  }
}

function asCommandError(error: unknown): unknown {
  return error instanceof Error && "syscall" in error
    ? new CommandError(exitCodes.io, textOf(error), undefined, { cause: error })
    : error;
}

export const transferVerbs: readonly Verb[] = [
  {
    name: "export",
    usage: "[prefix or table]",
    doc: "Print the data of one moment: keys or a table as JSON lines, or Redis' keys as Redis saves them",
    examples: [
      "export /app/ > app.jsonl",
      "export --output=all.jsonl",
      "export --rev=42 /app/",
      "export --redis --output=dump.rdb",
      "export --dynamodb Orders --output=orders.jsonl",
    ],
    flags: [
      boolFlag(
        "redis",
        "The keys of Redis clients instead, as a file that import --redis and Redis read",
      ),
      boolFlag("dynamodb", "One table instead, with its schema, as import --dynamodb reads it"),
      valueFlag(
        "output",
        "File to write instead of standard output; it appears when it is complete",
      ),
      numberFlag("rev", "As of this revision"),
      etcdOnlyFlag,
    ],
    run: exportKeys,
  },
  {
    name: "import",
    usage: "[file or address]",
    doc: "Write keys from JSON lines in a file or standard input, or from Redis; or a DynamoDB table",
    examples: [
      "import app.jsonl",
      "export /app/ | quoratectl --endpoints=other:2379 import",
      "import --redis dump.rdb",
      "import --redis --verify dump.rdb",
      "import --redis redis://user:password@10.0.0.9:6379/0",
      "import --dynamodb --schema=table.json AWSDynamoDB/01693685827463-2d8752fd",
      "import --dynamodb --table=Orders https://dynamodb.eu-west-1.amazonaws.com",
    ],
    flags: [
      boolFlag(
        "redis",
        "From a file that Redis saved, or from a Redis server; the keys are for Redis clients",
      ),
      boolFlag(
        "dynamodb",
        "One table: from the folder of AWS's export, a file of export --dynamodb, or an endpoint",
      ),
      valueFlag("prefix", "Only keys that begin with this"),
      valueFlag("dest-prefix", "Prefix that replaces --prefix"),
      boolFlag("no-dest-prefix", "Remove --prefix from the keys"),
      boolFlag("skip-existing", "Do not change keys that exist"),
      boolFlag("leases", "Grant leases for their whole time to live, not for what was left of it"),
      boolFlag("no-leases", "Write keys without their leases, so that they never expire"),
      allowStaleFlag,
      ...redisFlags,
      ...tableFlags,
      boolFlag("dry-run", "Check the input and write nothing"),
      numberFlag("max-txn-ops", "Maximum number of keys in a transaction", {
        default: String(txnOpsDefault),
      }),
    ],
    run: importKeys,
  },
];
