// The package as `npm install` brings it from a git repository: npm clones the last commit, installs
// what the build needs from the registry, and has the package built.

import { pathToFileURL } from "node:url";
import { describeConsumer, root, run } from "../consumer.ts";

describeConsumer("from a git URL", async (folder) => {
  const quiet = ["--no-fund", "--no-audit", "--prefer-offline"];
  const packages = [`git+${pathToFileURL(root).href}`, "@types/node@26"];
  await run("npm", ["install", ...quiet, ...packages], { cwd: folder });
});
