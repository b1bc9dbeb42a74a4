// Random damage seldom meets the few records that every start reads.

import { expect, it } from "vitest";
import { CorruptionError, concatBytes } from "../../src/base/index.ts";
import { takeCheckpoint } from "../../src/node/apply/replicated-state.ts";
import type { Row } from "../../src/storage/engine/engine.ts";
import { engineOf, makeStates, open } from "./member-state.ts";

it("takes a record of what was applied for damage if it has another length", async () => {
  const engine = await engineOf((await makeStates()).at(-1) as Row[]);
  const { state, applied } = await open(engine);
  const record = takeCheckpoint(state, applied.index, applied.term).operations.at(-1);
  if (record?.kind !== "put") {
    expect.unreachable("a checkpoint ends with that record");
  }
  for (const extraBytes of [1, 7, 9]) {
    const value = concatBytes([record.value, new Uint8Array(extraBytes)]);
    await engine.write([{ ...record, value }], { sync: true });
    await expect(open(engine)).rejects.toThrow(CorruptionError);
  }
});
