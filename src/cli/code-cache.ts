// Stores the bytecode of the server's code in dist/code-cache, from where quorate.cts takes it.
// The build runs this file as a program, and so does a server that finds no cache for its version
// of Node.js.

import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { crc32 } from "node:zlib";

const filename = join(import.meta.dirname, "server.cjs");
const code = readFileSync(filename);
// As in bin/quorate: V8 refuses what was compiled with other flags.
setFlagsFromString("--min-semi-space-size=4 --max-semi-space-size=16 --no-memory-reducer");
// Every function is compiled, not only those that have run.
setFlagsFromString("--no-lazy");
// The name that stack traces show is stored as well.
const script = new Script(code.toString(), { filename });
setFlagsFromString("--lazy");
const data = script.createCachedData();
const sum = Buffer.alloc(4);
sum.writeUInt32LE(crc32(data, crc32(code, crc32(process.version))));

const folder = join(import.meta.dirname, "../code-cache");
const path = join(folder, "server");
const written = `${path}.${process.pid}`;
mkdirSync(folder, { recursive: true });
writeFileSync(written, Buffer.concat([sum, data]));
// For every user who may run the server, whatever the mask of the one that wrote it.
chmodSync(folder, 0o755);
chmodSync(written, 0o644);
renameSync(written, path);
