// Estimates for MEMORY USAGE how much a key adds to the size of the data.

import { release03Level } from "../../../../base/index.ts";
import type { Collection, Database } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";

/** What the store keeps with a key and with each record of a large collection. */
const recordOverheadBytes = 24;
const release02OverheadBytes = 112;
/** Of an element of a small one. */
const packedOverheadBytes = 2;

/** A collection has records of several kinds, so Redis' five would be too few. */
const samplesMin = 16;
const samplesMax = 1_000;
const sampledBytesMax = 16 * 1024 * 1024;
/** The numbers below 1,024 with their bits reversed: however few are taken, they lie evenly. */
const spread = Array.from({ length: 1_024 }, (_, number) =>
  Number.parseInt(number.toString(2).padStart(10, "0").split("").reverse().join(""), 2),
);

/** How many records to look at, by the arguments behind the key. Throws ErrorReply. */
export function parseSamples(options: readonly Uint8Array[]): number {
  let samples = samplesMin;
  for (let at = 0; at < options.length; at += 2) {
    const value = options[at + 1];
    samples = optionOf(options[at]) === "SAMPLES" && value !== undefined ? parseCount(value) : -1;
    if (samples < 0) {
      throw new ErrorReply(syntaxError);
    }
  }
  return samples === 0 ? samplesMax : Math.min(samplesMax, Math.max(samplesMin, samples));
}

/** Null where there is no such key. */
export function usageOf(
  database: Database,
  key: Uint8Array,
  samples: number,
  featureLevel: number,
): number | null {
  const overheadBytes =
    featureLevel < release03Level ? release02OverheadBytes : recordOverheadBytes;
  const type = database.typeOf(key);
  if (type === undefined) {
    return null;
  }
  const valueBytes =
    type === "string"
      ? database.storedStringBytes(key)
      : collectionBytes(database.collection(key, type), samples, overheadBytes);
  return overheadBytes + key.length + valueBytes;
}

function collectionBytes(collection: Collection, samples: number, overheadBytes: number): number {
  if (collection.id === 0) {
    return collection
      .rows(Number.MAX_SAFE_INTEGER)
      .reduce((sum, { key, value }) => sum + packedOverheadBytes + key.length + value.length, 0);
  }
  const { size } = collection;
  const wanted = Math.min(size, samples);
  let [seen, seenBytes] = [0, 0];
  for (const sample of spread) {
    if (sample < wanted && seenBytes < sampledBytesMax) {
      const key = collection.keyAt(Math.floor(((sample + 0.5) * size) / wanted)) as Uint8Array;
      seen++;
      seenBytes += overheadBytes + key.length + (collection.get(key)?.length ?? 0);
    }
  }
  return seen === 0 ? 0 : Math.round((seenBytes * size) / seen);
}
