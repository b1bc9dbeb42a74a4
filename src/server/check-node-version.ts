// Refuses an old Node.js on import. It must come before other imports, which would fail there with
// an error that does not name the cause.

import { ConfigError, nodeVersionFault } from "../base/index.ts";

const fault = nodeVersionFault(process.version);
if (fault !== undefined) {
  throw new ConfigError(fault);
}
