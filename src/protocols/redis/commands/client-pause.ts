// Keeps CLIENT PAUSE in the replicated state, so that it holds on all members.
//
// Each pause and each end of one has the next number. A log entry names the last one that its
// member has seen, and its commands are executed only if that is still the last.

import { release03Level, utf8 } from "../../../base/index.ts";
import { type KeySpace, transientDatabase } from "../../../state/keyspace/index.ts";
import { latin1, optionOf, parseCount } from "./arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand } from "./command.ts";

/** `stopsReads` is 0 or 1. */
export type PauseState = readonly [number: number, leftMs: number, stopsReads: number];

/** A restored backup has none, like all of its database. */
const pauseKey = utf8("pause");

export function pauseStateOf(keySpace: KeySpace, nowMs: number): PauseState {
  const stored = keySpace.database(transientDatabase).string(pauseKey);
  if (stored === undefined) {
    return [0, 0, 0];
  }
  const [number, endMs, stopsReads] = latin1(stored).split(" ").map(Number) as [
    number,
    number,
    number,
  ];
  return endMs > nowMs ? [number, Math.ceil(endMs - nowMs), stopsReads] : [number, 0, 0];
}

/** WRITE or ALL and milliseconds begin one, and OFF ends it. Answers the state in any case. */
function clientPause(
  { keySpace, nowMs }: CommandContext,
  [mode, duration]: readonly Uint8Array[],
): PauseState {
  if (mode !== undefined) {
    const [number, leftMs, stopsReads] = pauseStateOf(keySpace, nowMs);
    // A pause under way is never shortened, nor does it let through what it has stopped.
    const endMs = duration && Math.ceil(nowMs) + Math.max(leftMs, parseCount(duration));
    const words = [number + 1, endMs ?? 0, optionOf(mode) === "ALL" ? 1 : stopsReads];
    keySpace.database(transientDatabase).setString(pauseKey, utf8(words.join(" ")));
  }
  return pauseStateOf(keySpace, nowMs);
}

export const clientPauseCommand: Command = defineCommand("generic", {
  name: "clientpause",
  arity: -1,
  flags: ["write"],
  traits: ["internal", "notPaused"],
  keys: [],
  featureLevel: release03Level,
  writes: (args) => args.length > 0,
  execute: clientPause,
});
