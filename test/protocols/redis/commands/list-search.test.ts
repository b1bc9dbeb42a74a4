// Searches in a large list leave hashes of its elements in memory. Later ones must cost less by
// them, and answer and count as on a member that has none.

import { expect, it } from "vitest";
import { Replica } from "../replicas/replica.ts";

const elements = (length: number): string[] => Array.from({ length }, (_, at) => `job:${at}`);

function filled(size: number, replica = new Replica()): Replica {
  replica.apply(["RPUSH", "l", ...elements(size)]);
  return replica;
}

function restart({ disk }: Replica): void {
  disk.checkpoint();
  disk.reopen();
}

it("loads little for an early match, and a whole list in few rounds", () => {
  const replica = filled(20_000);
  restart(replica);
  const loadsOf = (element: string) =>
    replica.disk.loadsOf(() => replica.apply(["LPOS", "l", element]));
  expect(loadsOf("job:3").blocks).toBeLessThan(6);
  const whole = loadsOf("none");
  expect(whole.blocks).toBeGreaterThan(80);
  expect(whole.rounds).toBeLessThan(25);
});
