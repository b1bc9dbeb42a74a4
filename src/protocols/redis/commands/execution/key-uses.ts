// Records which keys commands have used, for eviction, OBJECT IDLETIME, and the counts of hits and
// misses. None of it is replicated state.

import type { OnUse } from "../../../../state/keyspace/index.ts";
import { type Command, isWrite, type UseKind } from "../command.ts";

export interface MissedKey {
  readonly key: Uint8Array;
  readonly databaseIndex: number;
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
    const { keyUse = isWrite(command, args) ? "write" : "read", sourceKeys } = command;
    this.kind = typeof keyUse === "string" ? keyUse : keyUse(args);
    this.#sources = sourceKeys && this.kind === "write" ? new Set(sourceKeys(args)) : undefined;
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
