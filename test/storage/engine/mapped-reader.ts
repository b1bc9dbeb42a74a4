// Opens a data directory and reads its first row, so that LevelDB maps the table; reads all rows
// when it is told to, and waits until it is killed.

import { once } from "node:events";
import { openDataDirectory } from "../../../src/storage/index.ts";

const { engine } = await openDataDirectory(process.argv[2] ?? "");

async function read(limit: number | undefined): Promise<void> {
  const range = { from: new Uint8Array(0), to: undefined, limit };
  for await (const rows of engine.scan(range)) {
    process.stdout.write(`${rows.length}\n`);
  }
}

await read(1);
await once(process.stdin, "data");
await read(undefined);
