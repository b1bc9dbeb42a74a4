// The type of the overrides by which this folder restores the behaviour of release 0.2.

import type { Command } from "../command.ts";

/**
 * By the command's name: what to replace in its current definition. Replies, writes and the work
 * that is counted must be those of the release, which test/protocols/redis/replicas/versions.txt
 * pins.
 */
export type Overrides = Readonly<Record<string, (current: Command) => Partial<Command>>>;
