// A temporary file for input that can be read only once, so that it is checked as a whole before
// the first key is written.

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface Spool extends AsyncDisposable {
  /** In a directory that only this user may open. There is no file yet. */
  readonly path: string;
}

export async function createSpool(): Promise<Spool> {
  const directory = await mkdtempDisposable(join(tmpdir(), "quoratectl-"));
  return { path: join(directory.path, "input"), [Symbol.asyncDispose]: () => directory.remove() };
}
