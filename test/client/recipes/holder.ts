// A child process that acquires a lock and, for each input line, reports whether it believes it
// holds the lock and the result of a write guarded by it. Run by locks.test.ts, which stops it in
// between.

import { createInterface } from "node:readline";
import { acquireLock } from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";

const [name = "", ...endpoints] = process.argv.slice(2);
const store = new Quorate({ endpoints });
const lock = await acquireLock(store, name, { ttlSeconds: 2 });
process.stdout.write(`holds ${lock.token}\n`);
for await (const _line of createInterface({ input: process.stdin })) {
  process.stdout.write(`held ${lock.held}\n`);
  const done = await store
    .txn()
    .if(lock.condition())
    .do(store.op.put(`${name}-data`, `by ${lock.token}`))
    .commit({ timeoutMs: 15_000 });
  process.stdout.write(done.succeeded ? "written\n" : "refused\n");
}
