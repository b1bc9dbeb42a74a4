// Writes batches with values for the value log, while space is given back. After a number of them
// it is killed just when a file has been removed.

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { utf8, writeU32 } from "../../../src/base/index.ts";
import { createLevelEngine } from "../../../src/storage/index.ts";
import { lastingRow, syncEvery, writtenKey } from "./values.ts";

const [, , path = "", batches] = process.argv;
/** So small that each pass clears several files. */
const fileBytesMin = 20_000;
const engine = await createLevelEngine(path, { fileBytesMin });

async function reclaim(): Promise<never> {
  for (;;) {
    await engine.reclaim?.();
  }
}

void reclaim();
let oldest: string | undefined;
setInterval(() => {
  if (oldest !== undefined && !existsSync(oldest)) {
    process.kill(process.pid, "SIGKILL");
  }
}, 0);
// Goes on until it is killed: a pass leaves files that are mostly alive.
for (let n = 1; ; n++) {
  const count = new Uint8Array(4);
  writeU32(count, 0, n);
  await engine.write(
    [lastingRow(writtenKey(n), n), { kind: "put", key: utf8("count"), value: count }],
    { sync: n % syncEvery === 0 },
  );
  if (n === Number(batches)) {
    const files = readdirSync(path).filter((name) => name.endsWith(".values"));
    oldest = join(path, files.sort()[0] ?? "");
  }
}
