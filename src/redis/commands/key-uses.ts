// Which keys commands have used. The member of their clients takes note of it: for eviction, for
// OBJECT IDLETIME, and for the hits and misses of INFO. None of it is replicated state.

import { optionOf } from "./arguments.ts";
import type { Command } from "./command.ts";
import { isWrite } from "./rights.ts";

/**
 * "lookup" counts as a hit or miss, and leaves the key as old as it is. "fetch" is a write that
 * answers the value, and counts as one too.
 */
export type UseKind = "none" | "lookup" | "read" | "write" | "fetch";

/** As in Redis. */
const lookups: ReadonlySet<string> = new Set(
  "exists type ttl pttl expiretime pexpiretime object".split(" "),
);

export function useKindOf(command: Command, args: readonly Uint8Array[]): UseKind {
  // What a script calls counts by itself.
  if (command.group === "scripting" || (command.keys[0] === 0 && command.keysOf === undefined)) {
    return "none";
  }
  if (isWrite(command, args)) {
    return fetches(command.name, args) ? "fetch" : "write";
  }
  return lookups.has(command.name) ? "lookup" : "read";
}

function fetches(name: string, args: readonly Uint8Array[]): boolean {
  return name === "set"
    ? args.length > 2 && args.some(isGetOption)
    : name === "getex" || name === "getdel" || name === "getset";
}

function isGetOption(arg: Uint8Array, at: number): boolean {
  return at > 1 && arg.length === 3 && optionOf(arg) === "GET";
}

export class KeyUses {
  /** Of the command that is executed now. */
  kind: UseKind = "none";
  /** False while its client has said CLIENT NO-TOUCH. */
  touches = true;
  /** Keys that were looked up or read: those that exist, and those that do not. */
  hits = 0;
  misses = 0;
  /** By their hashes. */
  readonly read: number[] = [];
  readonly written: number[] = [];

  /** For a `KeySpace`. */
  readonly add = (hash: number, exists: boolean): void => {
    const { kind } = this;
    if (kind === "write" || kind === "fetch") {
      this.written.push(hash);
    }
    if (kind === "write" || kind === "none") {
      return;
    }
    if (!exists) {
      this.misses++;
      return;
    }
    this.hits++;
    if (kind === "read" && this.touches) {
      this.read.push(hash);
    }
  };
}
