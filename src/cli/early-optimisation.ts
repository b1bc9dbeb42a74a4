// Lowers the tier-up thresholds of V8's Maglev compiler, so that the first requests
// run on optimised code sooner (docs/decisions/memory.md).

import { setFlagsFromString } from "node:v8";

/** To be called after the start, whose code is not worth compiling. */
export function optimiseEarly(): void {
  setFlagsFromString("--invocation-count-for-maglev=50");
  setFlagsFromString("--minimum-invocations-after-ic-update=30");
}
