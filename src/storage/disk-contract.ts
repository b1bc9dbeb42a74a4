// The interface of a member's disk, implemented on files, in memory and by the simulator.

import type { HardState, SnapshotMeta } from "../base/index.ts";
import type { ScratchFile } from "./byte-files.ts";
import type { Engine } from "./engine/engine.ts";
import type { Incarnations } from "./incarnations.ts";
import type { Wal, WalIdentity, WalRecovered } from "./wal/wal-contract.ts";

export interface NewDataDirectory {
  readonly identity: WalIdentity;
  /** A random number; see wal/wal-codec.ts. */
  readonly salt: number;
  /** For a member that begins with a state (a restored backup): writes it into the new engine. */
  readonly fill?: ((engine: Engine) => Promise<void>) | undefined;
  /** If this is cut short, only another restore may make the directory anew. */
  readonly isRestore?: boolean | undefined;
  /** Where that state stands in the log. */
  readonly snapshot?: SnapshotMeta | undefined;
  readonly hardState?: HardState | undefined;
}

/** A state received from another member, whole, checked and durable, but not in use. */
export interface ReceivedState {
  readonly meta: SnapshotMeta;
  /** Puts it in place of the state in use, which is closed and removed. */
  install(): Promise<Engine>;
  discard(): Promise<void>;
}

export interface DataDirectory {
  readonly wal: Wal;
  readonly recovered: WalRecovered;
  readonly incarnations: Incarnations;
  /** The engine in use; another one after a received state was installed. */
  readonly engine: Engine;
  /** Throws DecodeError, leaving nothing behind, when the stream is damaged or breaks off. */
  receive(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<ReceivedState>;
  /** An empty file to be written and read, until it is closed. Absent where there are no files. */
  createScratchFile?(): Promise<ScratchFile>;
  /**
   * Rejects with CorruptionError when the last process died and has left a damaged table, which is
   * looked for in the background.
   */
  readonly crashChecked?: Promise<void>;
  /** Rejects with CorruptionError when a file is gone that the next start needs. */
  checkFiles?(): Promise<void>;
  /** On the disk of the state, or on that of the log. */
  freeBytes?(directory: "data" | "wal"): Promise<number | undefined>;
  close(): Promise<void>;
}

/** Where a member keeps its data: a directory, or the memory of this process. */
export interface MemberDisk {
  /** What to call it in a message. */
  readonly name: string;
  /** Of the data directory; absent in memory. */
  readonly path?: string;
  /** As hasDataDirectory. */
  hasData(): Promise<boolean>;
  /** As createDataDirectory. */
  create(contents: NewDataDirectory): Promise<void>;
  /** As openDataDirectory. */
  open(): Promise<DataDirectory>;
}
