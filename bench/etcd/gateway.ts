// npm run bench:gateway: the JSON gateway of one member over HTTP/1.1. It needs h2load.

import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { median, withSystems } from "../harness/measure.ts";
import { keyOf } from "./workloads.ts";

const rounds = 5;
const keys = 1_000;
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
const key = base64(keyOf(keys));

const rows = [
  ["put of 256 bytes", 50, "put", { key, value: base64(randomBytes(256)) }],
  ["range of 256 bytes", 50, "range", { key }],
  ["range of 1,000 keys", 10, "range", { key: base64(keyOf(0)), range_end: key }],
  ["put of 100 kB", 10, "put", { key, value: base64(randomBytes(100_000)) }],
  ["range of 100 kB", 10, "range", { key }],
] as const;

async function rateOf(url: string, clients: number, bodyFile: string): Promise<number> {
  const flags = ["--h1", `--clients=${clients}`, "--duration=2", `--data=${bodyFile}`];
  const { stdout } = await promisify(execFile)("h2load", [...flags, url]);
  const rate = /([\d.]+) req\/s/.exec(stdout)?.[1];
  if (rate === undefined || !stdout.includes(" 0 failed")) {
    throw new Error(`h2load has failed:\n${stdout}`);
  }
  return Number(rate);
}

const folder = await mkdtemp(join(tmpdir(), "quorate-bench-"));
try {
  const bodyFile = join(folder, "body.json");
  await withSystems(1, keys, async (systems) => {
    for (const [name, clients, method, body] of rows) {
      await writeFile(bodyFile, JSON.stringify(body));
      const taken = systems.map((system) => ({ system, rates: [] as number[] }));
      for (let round = 0; round < rounds; round++) {
        for (const { system, rates } of taken) {
          const url = `http://${system.endpoints[0]}/v3/kv/${method}`;
          rates.push(await rateOf(url, clients, bodyFile));
        }
      }
      const figures = taken.map(
        ({ system, rates }) => `${system.name} ${median(rates).toFixed(0)}`,
      );
      console.log(`${name}, ${clients} clients, per second: ${figures.join(", ")}`);
    }
  });
} finally {
  await rm(folder, { recursive: true });
}
