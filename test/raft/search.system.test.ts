// Model checking: no order of events violates an invariant, and a violation would be detected.

import { describe, expect, it } from "vitest";
import { type Scope, searchWorld } from "./search.ts";

const nothing: Scope = {
  campaign: 0,
  silence: 0,
  beat: 0,
  propose: 0,
  change: 0,
  read: 0,
  crash: 0,
  lose: 0,
  pass: 0,
  meet: 0,
};

describe("a small world", () => {
  const scopes: [string, Scope][] = [
    ["commands and losses", { ...nothing, propose: 2, lose: 2, beat: 2 }],
    ["an election over a command", { ...nothing, propose: 1, campaign: 1, silence: 1, crash: 1 }],
    ["a change and a crash", { ...nothing, propose: 1, change: 1, crash: 1 }],
    ["a read and an election", { ...nothing, read: 1, propose: 1, campaign: 1, silence: 1 }],
  ];

  it.each(scopes)("keeps its promises: %s", { timeout: 120_000 }, (name, scope) => {
    const { states, depth, complete, actions } = searchWorld({ scope, statesMax: 2_500 });
    console.info(`${name}: ${states} states, ${depth} steps${complete ? ", all of them" : ""}`);
    expect(states).toBeGreaterThan(1_000);
    for (const [kind, times] of Object.entries(scope)) {
      expect((actions.get(kind) ?? 0) > 0, kind).toBe(times > 0);
    }
  });

  it("shows the way to a lost command when a crash forgets entries", { timeout: 120_000 }, () => {
    const scope = { ...nothing, propose: 1, crash: 1, campaign: 1, silence: 1 };
    const search = (): unknown =>
      searchWorld({
        scope,
        statesMax: 20_000,
        onCrash: ({ disk }) => {
          disk.entries = disk.entries.slice(0, -1);
        },
      });
    expect(search).toThrow(/not on a majority|lacks committed/);
  });
});

describe("a small world in which leaders read by leases", () => {
  const leases = { promiseMs: 100, restartPromiseTicks: 2 };

  it.each<[string, Scope]>([
    ["an election", { ...nothing, campaign: 1, pass: 1, beat: 1 }],
    ["an election after restarts", { ...nothing, campaign: 1, pass: 1, crash: 2, meet: 2 }],
  ])("has one reader at a time: %s", { timeout: 120_000 }, (name, scope) => {
    const { states, depth } = searchWorld({ scope, leases, statesMax: 2_500 });
    console.info(`${name}: ${states} states, ${depth} steps`);
    expect(states).toBe(2_500);
  });

  it.each([
    ["a promise that is told a tick too long", { ...leases, promiseMs: 200 }, { pass: 1 }],
    [
      "a member that votes at once after a restart",
      { ...leases, restartPromiseTicks: 0 },
      { campaign: 1, crash: 2 },
    ],
  ])("finds %s", { timeout: 120_000 }, (_name, planted, some) => {
    const scope = { ...nothing, ...some };
    const search = (): unknown => searchWorld({ scope, leases: planted, statesMax: 20_000 });
    expect(search).toThrow("a lease outlasts an election");
  });
});
