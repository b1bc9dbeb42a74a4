// Fills LevelDB's write buffer without a sync, writes one synced row that begins the next one, and
// is killed before the first has become a table.

import { createLevelEngine } from "../../../src/storage/index.ts";

const [, , path = "", rows] = process.argv;
const engine = await createLevelEngine(path);
const value = new Uint8Array(1 << 20).fill(7);
for (let n = 1; n <= Number(rows); n++) {
  const isLast = n === Number(rows);
  await engine.write([{ kind: "put", key: Uint8Array.of(n), value }], { sync: isLast });
}
process.kill(process.pid, "SIGKILL");
