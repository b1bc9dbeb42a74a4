// Opens a log twice in succession, under the library that makes syncs fail. With `make` it makes
// the log and appends to it until a sync fails; then it opens the log and tells what it has read.

import { writeFileSync } from "node:fs";
import { createWal, openWal } from "../../../src/storage/index.ts";
import { entries, entry, identity } from "../engine/values.ts";

const [, , path = "", make] = process.argv;
const segmentSizeBytesMax = 64 * 1024;
const command = process.env["CHAOS_SHIM_COMMAND"] ?? "";

if (make === "make") {
  await createWal(path, { identity, salt: 0x5a17 }, { segmentSizeBytesMax });
  const { wal } = await openWal(path, { segmentSizeBytesMax });
  await wal.append({ hardState: undefined, entries: entries(1, 5, 1), snapshot: undefined });
  writeFileSync(command, "sync fail 5");
  await wal
    .append({ hardState: undefined, entries: [entry(6, 1, "x".repeat(3000))], snapshot: undefined })
    .catch((error: unknown) => process.stdout.write(`${String(error)}\n`));
} else {
  const { recovered } = await openWal(path, { segmentSizeBytesMax });
  process.stdout.write(`found ${recovered.entries.length}\n`);
}
process.kill(process.pid, "SIGKILL");
