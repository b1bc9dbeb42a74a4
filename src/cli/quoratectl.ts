#!/usr/bin/env node
// The `quoratectl` command.

import { nodeVersionFault } from "../base/index.ts";

const fault = nodeVersionFault(process.version);
if (fault === undefined) {
  // Only now, since an older Node.js could not parse it.
  const { commandLineWords, ProcessIo, runControl } = await import("../ctl/index.ts");
  const words = commandLineWords(process.argv.slice(2));
  process.exitCode = await runControl(words, process.env, new ProcessIo(process.env));
} else {
  process.stderr.write(`Error: ${fault}\n`);
  process.exitCode = 1;
}
