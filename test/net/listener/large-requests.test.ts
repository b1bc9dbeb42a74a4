import { expect, test } from "vitest";
import { LargeRequests } from "../../../src/net/listener/index.ts";
import { ManualClock } from "../../protocols/etcd/harness.ts";

const mebibyte = 1024 * 1024;

function makeWorld() {
  const clock = new ManualClock();
  const requests = new LargeRequests({
    after: (delayMs, callback) => clock.after(delayMs, callback),
    soon: (callback) => callback(),
  });
  const woken: string[] = [];
  const ask = (name: string, mebibytes: number) =>
    requests.ask(mebibytes * mebibyte, () => woken.push(name));
  return { clock, requests, woken, ask };
}

test("requests are admitted in their order, as far as they fit", () => {
  const { requests, woken, ask } = makeWorld();
  const all = [ask("a", 20), ask("b", 10), ask("c", 10), ask("d", 1), ask("e", 30)] as const;
  expect(all.map(({ isGranted }) => isGranted)).toEqual([true, true, false, false, false]);
  requests.release(all[0]);
  requests.release(all[0]);
  expect(woken).toEqual(["c", "d"]);
});

test("one that is larger than all the room has it for itself", () => {
  const { requests, woken, ask } = makeWorld();
  const [small, huge] = [ask("small", 2), ask("huge", 60), ask("later", 2)];
  requests.release(small);
  expect(woken).toEqual(["huge"]);
  requests.release(huge);
  expect(woken).toEqual(["huge", "later"]);
});

test("one that leaves the line holds up nobody", () => {
  const { requests, woken, ask } = makeWorld();
  const [, gone] = [ask("a", 20), ask("gone", 20), ask("b", 5)];
  requests.release(gone);
  expect(woken).toEqual(["b"]);
});

test("one that stops half-way counts for five seconds", () => {
  const { clock, requests, woken, ask } = makeWorld();
  const [stalled] = [ask("stalled", 30), ask("a", 30), ask("b", 30)];
  clock.advance(4_999);
  expect(woken).toEqual([]);
  clock.advance(1);
  requests.release(stalled);
  expect(woken).toEqual(["a"]);
});
