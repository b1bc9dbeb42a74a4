// Makes a member's store diverge in a way that no checksum detects.

import { openDataDirectory } from "../../src/storage/index.ts";

/** What lies where in the engine: the history of etcd's keys, and the blocks of the data store. */
const valueRanges = [
  { from: Uint8Array.of(0x48), to: Uint8Array.of(0x49) },
  { from: Uint8Array.of(0x79, 3), to: Uint8Array.of(0x79, 4) },
];

/**
 * Changes a value in a stopped member's engine, of either store, with checksums that are right.
 */
export async function tamper(
  dataDirectory: string,
  find: string,
  replace: string,
): Promise<number> {
  const disk = await openDataDirectory(dataDirectory);
  let changed = 0;
  try {
    for (const blocks of valueRanges) {
      for await (const rows of disk.engine.scan(blocks)) {
        for (const [key, value] of rows) {
          const bytes = Buffer.from(value);
          const at = bytes.indexOf(find);
          if (at >= 0) {
            bytes.write(replace, at);
            await disk.engine.write([{ kind: "put", key, value: bytes }], { sync: true });
            changed++;
          }
        }
      }
    }
  } finally {
    await disk.close();
  }
  return changed;
}
