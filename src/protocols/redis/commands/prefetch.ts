// Has the store search for the keys of the next commands together (transaction/upcoming-keys.ts).
// That only saves time: each has the same result without it.

import type { KeySpace } from "../../../state/keyspace/index.ts";
import type { RedisCommand } from "../../../wire/index.ts";
import { loggedCommands } from "./index.ts";

/** What is prefetched for them must stay in the processor's cache until their turn. */
export const prefetchedCommands = 32;
/** Fewer have hardly anything to share. */
const keysMin = 4;
/** A longer one takes more time to hash once more than its search could save. */
const keyBytesMax = 256;

/** Takes the first key of each command from `from` on, in the database of that one. */
export function prefetchKeys(
  keySpace: KeySpace,
  commands: readonly RedisCommand[],
  from: number,
): void {
  const end = Math.min(commands.length, from + prefetchedCommands);
  const { databaseIndex } = commands[from] as RedisCommand;
  const keys: Uint8Array[] = [];
  for (let at = from; at < end; at++) {
    const command = commands[at] as RedisCommand;
    const key = loggedCommands.get(command.name)?.keys[0] === 1 ? command.args[0] : undefined;
    if (key !== undefined && key.length <= keyBytesMax && command.databaseIndex === databaseIndex) {
      keys.push(key);
    }
  }
  if (keys.length >= keysMin) {
    keySpace.prefetch(databaseIndex, keys);
  }
}
