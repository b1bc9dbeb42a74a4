// import --redis: opens a file or a server, and refuses one that lacks a part of the data.

import { createReadStream } from "node:fs";
import { appendFile, stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import type { SavedExtras } from "../../../protocols/redis/rdb/saved-file.ts";
import { type Arguments, type Context, isSet } from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { checkFileKind } from "../file-check.ts";
import { connectToCluster, RedisConnection, timeoutsOf } from "./redis-connection.ts";
import { exportRedis } from "./redis-export.ts";
import { type ImportRun, RedisImport } from "./redis-import.ts";
import {
  isMember,
  keysOfFile,
  parseRedisUrl,
  type RedisKey,
  type RedisLibraryCode,
  RedisServerKeys,
  type RedisUrl,
} from "./redis-source.ts";
import { shardsOf } from "./redis-shards.ts";
import { followRedis } from "../follow/follower.ts";
import { createSpool } from "../spool.ts";

/** A source server is checked for writes after this many keys. */
const keysBetweenChecks = 1_000;

const saveHint = "start Redis on the append-only files, and import what its SAVE writes";
const shardHint = "give the address of a node, or import the file of each shard with --allow-shard";

/** Pruning after one shard would delete the keys of the others. */
const exclusions = {
  prune: ["allow-shard", "skip-existing", "dry-run", "verify"],
  verify: ["skip-existing", "dry-run"],
  follow: [
    ...["prefix", "dest-prefix", "no-dest-prefix", "skip-existing", "dry-run", "verify"],
    ...["allow-shard", "allow-stale", "skip-unsupported"],
  ],
};

export async function importRedis(
  context: Context,
  argv: Arguments,
  source: string | undefined,
): Promise<void> {
  const useless = ["leases", "no-leases", "max-txn-ops"].find((name) => argv[name] !== undefined);
  if (source === undefined || useless !== undefined) {
    throw new CommandError(
      exitCodes.badArguments,
      source === undefined
        ? "import --redis needs a file that Redis saved, or the address of a Redis server"
        : `--${useless} cannot be used with --redis`,
    );
  }
  for (const [flag, others] of Object.entries(exclusions)) {
    const other = others.find((name) => isSet(argv, flag) && Boolean(argv[name]));
    if (other !== undefined) {
      throw new CommandError(exitCodes.badArguments, `--${flag} cannot be used with --${other}`);
    }
  }
  const url = parseRedisUrl(source);
  if (isSet(argv, "follow")) {
    if (url === undefined) {
      throw new CommandError(
        exitCodes.badArguments,
        "--follow needs the address of a Redis server",
      );
    }
    return followRedis(context, argv, url);
  }
  using target = isSet(argv, "dry-run") ? undefined : await connectToCluster(context.connection);
  const run =
    target !== undefined && isSet(argv, "verify")
      ? new (await import("./redis-comparison.ts")).RedisComparison(
          context,
          argv,
          target,
          url?.databaseIndex,
        )
      : new RedisImport(context, argv, target, url?.databaseIndex);
  if (url === undefined) {
    await checkIsSavedFile(source);
    await importFile(run, source, undefined);
  } else {
    using server = await RedisConnection.open(url, timeoutsOf(context.connection));
    if (await isMember(server)) {
      await importMember(context, run, server, url);
    } else {
      await importServer(context, run, server, url, isSet(argv, "allow-shard"));
    }
  }
  run.finish();
}

async function checkIsSavedFile(path: string): Promise<void> {
  const refuse = (text: string, hint: string): never => {
    throw new CommandError(exitCodes.invalidInput, `${path} ${text}`, hint);
  };
  const found = await stat(path);
  if (found.isDirectory()) {
    refuse("is a directory", `name its dump.rdb; or ${saveHint}`);
  } else if (!found.isFile()) {
    refuse("is not a file that can be read twice", "save it to a file first");
  } else if (found.size === 0) {
    refuse("is empty", "the command that was to write it has failed: save the data again");
  }
  await checkFileKind(path, "rdb");
  const head = await buffer(createReadStream(path, { end: 15 }));
  // A command, an annotation, or a line of the manifest.
  if (/^(?:\*\d+\r\n|#TS:|file )/.test(head.toString("latin1"))) {
    refuse("is an append-only file, or its manifest", saveHint);
  }
}

/** Read twice, so that corruption shows before the first key is written. */
async function importFile(
  run: ImportRun,
  path: string,
  databaseIndex: number | undefined,
): Promise<void> {
  const extras: SavedExtras = { libraries: [] };
  await run.check(inDatabase(keysOfFile(path, extras), databaseIndex));
  if (extras.isAppendOnlyBase === true) {
    run.refuseUnless(
      "allow-stale",
      `${path} is the base of an append-only file, and lacks all writes since its last rewrite`,
      `${saveHint}; --allow-stale takes it as it is`,
    );
  }
  if (extras.isOfShard === true) {
    run.refuseUnless("allow-shard", `${path} is of one node of a Redis Cluster`, shardHint);
  }
  const keys = inDatabase(keysOfFile(path), databaseIndex);
  await run.complete(extras.libraries, keys, extras.hasBlessedKeys === true);
}

async function* inDatabase(
  keys: AsyncIterable<RedisKey>,
  databaseIndex: number | undefined,
): AsyncGenerator<RedisKey, void> {
  for await (const key of keys) {
    if (databaseIndex === undefined || key.databaseIndex === databaseIndex) {
      yield key;
    }
  }
}

/** Another Quorate cluster exports a consistent snapshot, whatever is written meanwhile. */
async function importMember(
  context: Context,
  run: ImportRun,
  member: RedisConnection,
  url: RedisUrl,
): Promise<void> {
  await using spool = await createSpool();
  using progress = context.progress("reading");
  const exported = await exportRedis(member, run.prefixes.from, {
    progress,
    interruption: context.io.interruption(),
    write: (bytes) => appendFile(spool.path, bytes),
  });
  progress.end();
  if (exported === undefined) {
    run.refuseUnless(
      "allow-stale",
      `${url.name} is a member of Quorate before 0.3.0, and cannot give the keys of one moment`,
      "upgrade it; or stop its writers and give --allow-stale",
    );
    await importServers(
      run,
      [new RedisServerKeys(member, url.name, context.io.interruption())],
      url,
    );
  } else {
    await importFile(run, spool.path, url.databaseIndex);
  }
}

/** A node of a Redis Cluster stands for all its masters, unless `isAlone`. */
async function importServer(
  context: Context,
  run: ImportRun,
  connection: RedisConnection,
  url: RedisUrl,
  isAlone: boolean,
): Promise<void> {
  const interruption = context.io.interruption();
  const server = new RedisServerKeys(connection, url.name, interruption);
  if (!(await server.isShard())) {
    return importServers(run, [server], url);
  }
  if (isAlone) {
    // Otherwise a replica redirects to its master.
    await connection.run(["READONLY"]);
    return importServers(run, [server], url);
  }
  using stack = new DisposableStack();
  const masters: RedisServerKeys[] = [];
  for (const { master } of await shardsOf(connection, url)) {
    const opened = stack.use(await RedisConnection.open(master, timeoutsOf(context.connection)));
    masters.push(new RedisServerKeys(opened, master.name, interruption));
  }
  await importServers(run, masters, url);
}

/** They are read twice too, and must not change from the first key to the last. */
async function importServers(
  run: ImportRun,
  servers: readonly RedisServerKeys[],
  { databaseIndex }: RedisUrl,
): Promise<void> {
  const checkUnchanged = async (server: RedisServerKeys): Promise<void> => {
    const doubt = await server.doubt();
    if (doubt !== undefined) {
      const hint = `${doubt.hint}; --allow-stale takes keys that may be missing or outdated`;
      run.refuseUnless("allow-stale", `${server.name} ${doubt.text}`, hint);
    }
  };
  const { from, takesAll } = run.prefixes;
  const libraries: RedisLibraryCode[] = [];
  const databases: (readonly [RedisServerKeys, number])[] = [];
  for (const server of servers) {
    await checkUnchanged(server);
    const onDenied = (text: string): void =>
      run.refuseUnless(
        "skip-unsupported",
        `${server.name} does not show its libraries of functions: ${text}`,
        "give the user +function|dump; --skip-unsupported leaves them out",
      );
    const own = takesAll ? await server.libraries(onDenied) : [];
    // Each shard has its own copy.
    libraries.push(...own.filter((code) => !libraries.some((it) => isDeepStrictEqual(it, code))));
    for (const index of (await server.databases()).keys()) {
      if (databaseIndex === undefined || databaseIndex === index) {
        databases.push([server, index]);
      }
    }
  }
  async function* keys(): AsyncGenerator<RedisKey, void> {
    let count = 0;
    for (const [server, index] of databases) {
      for await (const key of server.keys(index, from)) {
        yield key;
        if (++count % keysBetweenChecks === 0) {
          await checkUnchanged(server);
        }
      }
    }
    for (const server of servers) {
      await checkUnchanged(server);
    }
  }
  await run.check(keys());
  await run.complete(libraries, keys(), false);
}
