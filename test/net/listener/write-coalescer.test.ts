// When coalesced replies are flushed to clients.

import { expect, it } from "vitest";
import { WriteCoalescer } from "../../../src/net/listener/index.ts";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

let sent: string[] = [];
const senders = Array.from("abcdefg", (name) => ({ flush: () => void sent.push(name) }));

/** Who has left when all of them have been added, one after the other. */
function add(coalescer: WriteCoalescer, names: string): string {
  for (const name of names) {
    coalescer.add(senders["abcdefg".indexOf(name)] as (typeof senders)[number]);
  }
  return sent.join("");
}

it("lets answers leave at once while one client talks, and together when several do", async () => {
  const coalescer = new WriteCoalescer();
  sent = [];
  // It may be the first of several.
  expect(add(coalescer, "a")).toBe("");
  await turn();
  expect(sent.join("")).toBe("a");
  expect(add(coalescer, "a")).toBe("aa");
  expect(add(coalescer, "ba")).toBe("aa");
  await turn();
  expect(sent.join("")).toBe("aaba");
});

it("does not let many wait for the end of the turn", async () => {
  const coalescer = new WriteCoalescer();
  sent = [];
  expect(add(coalescer, "abcdefg")).toBe("abcdef");
  await turn();
  expect(sent.join("")).toBe("abcdefg");
});
