// Stores the progress of a mirror in a file, from which the next run continues.

import { open, readFile, rename } from "node:fs/promises";
import { bytesToHex } from "../../../base/index.ts";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import { isWitness, type Witness } from "./mirror-witnesses.ts";

const format = 1;

/** What a mirror copies, and where to. A checkpoint is valid for one identity only. */
export interface MirrorIdentity {
  /** Cluster of the source, hex. */
  readonly source: string;
  /** Cluster of the destination, hex. */
  readonly destination: string;
  readonly prefix: string;
  readonly destinationPrefix: string;
}

export interface MirrorPoint {
  /** The source revision that the destination has reached, once `copyFrom` is undefined. */
  readonly revision: number;
  /** During the initial copy at `revision`: the key at which it resumes. */
  readonly copyFrom: Uint8Array | undefined;
}

export interface MirrorState extends MirrorPoint {
  /** The destination's revision at this checkpoint; 0 if unknown. */
  readonly destinationRevision: number;
  readonly sourceWitnesses: readonly Witness[];
  readonly destinationWitnesses: readonly Witness[];
  /** Whether keys with leases may be among those that were copied. */
  readonly hasLeases: boolean;
}

/** Undefined when there is no file yet. Throws CommandError when it is of another mirror. */
export async function readMirrorState(
  path: string,
  identity: MirrorIdentity,
): Promise<MirrorState | undefined> {
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") {
      return undefined;
    }
    throw new CommandError(exitCodes.io, textOf(error));
  }
  const stored = parse(path, text);
  for (const name of ["source", "destination", "prefix", "destinationPrefix"] as const) {
    if (stored[name] !== identity[name]) {
      throw new CommandError(
        exitCodes.error,
        `${path} belongs to another mirror: its ${name} is ${JSON.stringify(stored[name])}, not ` +
          JSON.stringify(identity[name]),
        "give each mirror a --checkpoint file of its own",
      );
    }
  }
  const { revision, copyFrom, destinationRevision = 0 } = stored;
  const from = copyFrom === null ? undefined : Buffer.from(copyFrom, "hex");
  const { sourceWitnesses = [], destinationWitnesses = [], hasLeases = true } = stored;
  return {
    revision,
    copyFrom: from,
    destinationRevision,
    sourceWitnesses,
    destinationWitnesses,
    hasLeases,
  };
}

/** Files of earlier releases lack what is optional. */
interface Stored extends MirrorIdentity, Partial<Omit<MirrorState, keyof MirrorPoint>> {
  readonly format: number;
  readonly revision: number;
  readonly copyFrom: string | null;
}

function parse(path: string, text: string): Stored {
  try {
    const stored = JSON.parse(text) as Stored;
    const { sourceWitnesses = [], destinationWitnesses = [] } = stored;
    const areWitnesses = sourceWitnesses.every(isWitness) && destinationWitnesses.every(isWitness);
    if (stored.format === format && isPoint(stored) && areWitnesses) {
      return stored;
    }
  } catch {
    // Reported below.
  }
  throw new CommandError(
    exitCodes.error,
    `${path} is not a mirror's checkpoint`,
    "delete it, and the mirror copies everything anew",
  );
}

function isPoint({ revision, copyFrom }: Stored): boolean {
  const isKey = typeof copyFrom === "string" && /^([0-9a-f]{2})+$/.test(copyFrom);
  return (copyFrom === null || isKey) && Number.isSafeInteger(revision) && revision >= 0;
}

/** Replaces the file atomically. */
export async function writeMirrorState(
  path: string,
  identity: MirrorIdentity,
  { copyFrom, ...state }: MirrorState,
): Promise<void> {
  const from = copyFrom === undefined ? null : bytesToHex(copyFrom);
  const stored: Stored = { format, ...identity, ...state, copyFrom: from };
  const partial = `${path}.part`;
  try {
    const file = await open(partial, "w", 0o600);
    try {
      await file.writeFile(`${JSON.stringify(stored)}\n`);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(partial, path);
  } catch (error) {
    throw new CommandError(exitCodes.io, textOf(error));
  }
}
