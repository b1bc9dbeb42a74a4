// export --redis: writes the keys of Redis clients to a file as Redis saves it, which Redis and
// import --redis read.

import { addAbortListener } from "node:events";
import { concatBytes } from "../../base/index.ts";
import type { Context } from "../command-line/context.ts";
import { CommandError, exitCodes } from "../command-line/failure.ts";
import type { Progress } from "../output/progress.ts";
import { visible } from "../output/visible.ts";
import { connectToCluster } from "./redis-connection.ts";
import { RedisServerKeys } from "./redis-source.ts";

/** A write for each key would take longer than reading it. */
const writtenBytesTarget = 256 * 1024;
/** A member may take a minute to dump ten million elements, and others may be first in line. */
const dumpMsMax = 15 * 60_000;

export interface RedisExport {
  readonly keys: number;
  readonly libraries: number;
}

/** Keys that begin with `prefix`. Libraries of functions come along if it is empty. */
export async function exportRedis(
  context: Context,
  prefix: Uint8Array,
  progress: Progress,
  write: (bytes: Uint8Array) => Promise<void>,
): Promise<RedisExport> {
  const { contentOfDump, SavedFileWriter } = await import("../../redis/rdb/saved-file.ts");
  using source = await connectToCluster(context.connection, dumpMsMax);
  const interruption = context.io.interruption();
  using _ = addAbortListener(interruption, () => source.interrupt());
  const server = new RedisServerKeys(source, "the cluster", interruption);
  const file = new SavedFileWriter();
  const found = prefix.length === 0 ? await server.libraries() : [];
  const libraries = found.filter((code) => code !== undefined);
  await write(file.begin(libraries));
  const databases = await server.databases();
  const total = [...databases.values()].reduce((sum, count) => sum + count, 0);
  let keys = 0;
  const unwritten: Uint8Array[] = [];
  let unwrittenBytes = 0;
  for (const index of databases.keys()) {
    for await (const { dumped, ...key } of server.keys(index, prefix)) {
      const value = contentOfDump(dumped() ?? new Uint8Array(0));
      if (value === undefined) {
        const name = `key ${visible(key.key)} of database ${index}`;
        throw new CommandError(exitCodes.error, `${name}: its value has not come whole`);
      }
      const bytes = file.key({ ...key, value });
      unwritten.push(bytes);
      unwrittenBytes += bytes.length;
      if (unwrittenBytes >= writtenBytesTarget) {
        await write(concatBytes(unwritten.splice(0)));
        unwrittenBytes = 0;
      }
      keys++;
      progress.count(keys, "keys", prefix.length === 0 ? total : undefined);
    }
  }
  await write(concatBytes([...unwritten, file.end()]));
  return { keys, libraries: libraries.length };
}
