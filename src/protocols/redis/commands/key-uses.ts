// Which keys commands have used. The member of their clients takes note of it: for eviction, for
// OBJECT IDLETIME, and for hits and misses. None of it is replicated state.

import type { OnUse } from "../../../state/keyspace/index.ts";
import { optionOf } from "./arguments/arguments.ts";
import type { Command } from "./command.ts";
import { withFlags } from "./key-access.ts";
import { isWrite, keysOf } from "./rights.ts";

/**
 * "lookup" counts as a hit or miss, and leaves the key as old as it is. "silentLookup" is the same
 * without the event `keymiss`. "fetch" is a write that answers the value, and counts too.
 */
export type UseKind = "none" | "lookup" | "silentLookup" | "read" | "write" | "fetch";

/** As in Redis. */
const lookups: ReadonlySet<string> = new Set(
  "exists type ttl pttl expiretime pexpiretime".split(" "),
);

/** Writes that may only read some of their keys. These count as hits or misses. */
const writesWithSources: ReadonlySet<string> = new Set(
  (
    "bitfield bitop copy georadius georadiusbymember geosearchstore sdiffstore sinterstore sort " +
    "sunionstore zdiffstore zinterstore zrangestore zunionstore pfmerge"
  ).split(" "),
);

export interface MissedKey {
  readonly key: Uint8Array;
  readonly databaseIndex: number;
}

function useKindOf(command: Command, args: readonly Uint8Array[]): UseKind {
  // What a script calls counts by itself.
  if (command.group === "scripting" || (command.keys[0] === 0 && command.keysOf === undefined)) {
    return "none";
  }
  if (isWrite(command, args)) {
    return fetches(command.name, args) ? "fetch" : "write";
  }
  if (command.name === "object") {
    return "silentLookup";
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

function sourcesOf(command: Command, args: readonly Uint8Array[]): Set<Uint8Array> {
  const keys = withFlags(command.name, args, keysOf(command, args));
  // PFMERGE reads its target as it reads the others.
  const read = keys.filter(([, flags]) => flags.includes("RO") || command.name === "pfmerge");
  return new Set(read.map(([key]) => key));
}

export class KeyUses {
  /** Of the command that is executed now. */
  kind: UseKind = "none";
  /** False while its client has said CLIENT NO-TOUCH. */
  touches = true;
  /** Keys that were looked up or read: how many exist, and those that do not. */
  hits = 0;
  missed: MissedKey[] | undefined;
  silentMisses = 0;
  /** By their hashes. */
  readonly read: number[] = [];
  readonly written: number[] = [];
  /** Those of the write that is executed now, until they are counted. */
  #sources: Set<Uint8Array> | undefined;

  begin(command: Command, args: readonly Uint8Array[]): void {
    this.kind = useKindOf(command, args);
    const hasSources = this.kind === "write" && writesWithSources.has(command.name);
    this.#sources = hasSources ? sourcesOf(command, args) : undefined;
  }

  readonly add: OnUse = (hash, exists, key, databaseIndex) => {
    const { kind } = this;
    if (kind === "write" || kind === "fetch") {
      this.written.push(hash);
    }
    if (kind === "none" || (kind === "write" && this.#sources?.delete(key) !== true)) {
      return;
    }
    if (!exists && kind === "silentLookup") {
      this.silentMisses++;
      return;
    }
    if (!exists) {
      this.missed ??= [];
      this.missed.push({ key, databaseIndex });
      return;
    }
    this.hits++;
    if (kind === "read" && this.touches) {
      this.read.push(hash);
    }
  };
}
