// What the reads of keys and of elements share: the state that they see, excerpts and patterns.

import { createHash } from "node:crypto";
import { copyOfPart, utf8 } from "../../../base/index.ts";
import { type Database, type KeySpace, toUnixMs } from "../../../state/keyspace/index.ts";
import { Glob } from "../glob.ts";
import type { Excerpt, Expiry } from "./shapes.ts";

/** One database during one read. */
export interface Sight {
  readonly keySpace: KeySpace;
  readonly database: Database;
  readonly databaseIndex: number;
  readonly nowMs: number;
}

/** Of an element in a table. */
export const previewBytes = 300;
/** The most that the page gets of one value. It must fit into a request to be saved. */
export const wholeBytesMax = 1024 * 1024;

/** A copy: the store reuses its memory after the read. */
export function excerptOf(value: Uint8Array, bytesMax: number): Excerpt {
  return { bytes: copyOfPart(value, 0, Math.min(value.length, bytesMax)), sizeBytes: value.length };
}

/** As `redis.sha1hex`, by which the page's script finds that a value has changed. */
export function digestOf(value: Uint8Array): string {
  return createHash("sha1").update(value).digest("hex");
}

export function expiryOf({ keySpace, nowMs }: Sight, deadlineMs: number): Expiry | undefined {
  return deadlineMs === 0
    ? undefined
    : { inMs: Math.max(0, deadlineMs - nowMs), atMs: toUnixMs(keySpace, deadlineMs) };
}

/** Matches what one of its patterns does, and everything if it has none. */
export class AnyPattern {
  readonly #globs: readonly Glob[];

  constructor(patterns: readonly string[]) {
    this.#globs = patterns.map((pattern) => new Glob(utf8(pattern)));
  }

  matchesPart(bytes: Uint8Array, start = 0, end: number = bytes.length): boolean {
    const globs = this.#globs;
    return globs.length === 0 || globs.some((glob) => glob.matchesPart(bytes, start, end));
  }
}
