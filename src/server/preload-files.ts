// Reads at the start those files of other packages that a member needs only for its first script or
// password. By then an upgrade may have removed or replaced them.

import { readLuaFile } from "../protocols/redis/index.ts";
import { readBcryptFile } from "../admission/index.ts";

export function preloadFiles(): void {
  for (const read of [readLuaFile, readBcryptFile]) {
    try {
      read();
    } catch {
      // A program that was bundled without one runs for as long as it does not need it.
    }
  }
}
