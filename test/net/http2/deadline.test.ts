// The deadline wheel: each call expires once, not before its time, and not long after it, whether
// it is due in this round of the wheel or a later one. And the deadlines of calls that no handler
// has seen.

import { describe, expect, test, vi } from "vitest";
import type { Call } from "../../../src/net/http2/call.ts";
import { DeadlineWheel } from "../../../src/net/http2/grpc/deadline-wheel.ts";
import { SeededRng } from "../../../src/base/index.ts";
import { settingId } from "../../../src/net/http2/frame.ts";
import { kinds, startServer, until } from "./harness.ts";
import { data, grpcMessage, headers, headersOf, RawH2, unaryRequest } from "./raw-h2.ts";
import { VirtualServer } from "./virtual-server.ts";

const inTime = [["grpc-timeout", "200m"]] as const;

/** As much of a call as the wheel looks at. */
function makeCall(wheel: DeadlineWheel, deadlineMs: number, expired: (call: Call) => void): Call {
  const call = {
    deadlineMs,
    deadlineSlot: -1,
    deadlineNext: undefined,
    deadlinePrevious: undefined,
    expire(): void {
      wheel.remove(call);
      expired(call);
    },
  } as unknown as Call;
  return call;
}

test("10,000 deadlines up to a minute away, a third of them taken out again", () => {
  vi.useFakeTimers();
  const seed = 1;
  const rng = new SeededRng(seed);
  const wheel = new DeadlineWheel();
  const startMs = performance.now();
  const late: number[] = [];
  const removed = new Set<Call>();
  let due = 0;
  for (let i = 0; i < 10_000; i++) {
    const delayMs = rng.below(3) === 0 ? rng.below(20) : rng.below(60_000);
    const call = makeCall(wheel, startMs + delayMs, (one) => {
      expect(removed.has(one)).toBe(false);
      late.push(performance.now() - (one.deadlineMs ?? 0));
    });
    wheel.add(call);
    if (rng.below(3) === 0) {
      wheel.remove(call);
      removed.add(call);
    } else {
      due++;
    }
  }
  vi.advanceTimersByTime(61_000);
  expect(late).toHaveLength(due);
  expect(Math.min(...late)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...late)).toBeLessThan(20);
  // With nothing to watch there is no timer.
  expect(vi.getTimerCount()).toBe(0);
  vi.useRealTimers();
});

test("a deadline already past, and one that expires while others of its slot are taken out", () => {
  vi.useFakeTimers();
  const wheel = new DeadlineWheel();
  const startMs = performance.now();
  const expired: number[] = [];
  const second = makeCall(wheel, startMs + 4, () => expired.push(2));
  const third = makeCall(wheel, startMs + 4, () => expired.push(3));
  const first = makeCall(wheel, startMs + 4, () => {
    expired.push(1);
    wheel.remove(third);
  });
  const past = makeCall(wheel, startMs - 1_000, () => expired.push(0));
  for (const call of [second, third, first, past]) {
    wheel.add(call);
  }
  vi.advanceTimersByTime(50);
  expect(expired.toSorted((a, b) => a - b)).toEqual([0, 1, 2]);
  vi.useRealTimers();
});

describe.each(kinds)("a unary call whose request never is whole, with %s", (kind) => {
  test("is answered when its deadline passes", async () => {
    await using server = await startServer(kind);
    const client = await RawH2.open(server.portNumber);
    client.send(headers(1, "/test.Echo/Unary", undefined, inTime));
    const part = grpcMessage(new Uint8Array(100)).subarray(0, 50);
    client.send(headers(3, "/test.Echo/Unary", undefined, inTime), data(3, part, false));
    await until(() => [1, 3].every((id) => headersOf(client.frames, id).length > 0));
    for (const id of [1, 3]) {
      expect(headersOf(client.frames, id).at(-1)).toMatchObject({ "grpc-status": "4" });
    }
    client.close();
  });
});

test("a held call is answered when its deadline passes", async () => {
  await using server = await startServer("direct", { limits: { queuedBytesHold: 1_000 } });
  const client = await RawH2.open(server.portNumber, [settingId.initialWindowSize, 0]);
  client.send(unaryRequest(1, "Unary", new Uint8Array(2_000)));
  const request = data(3, grpcMessage(new Uint8Array(1)));
  client.send(headers(3, "/test.Echo/Unary", undefined, inTime), request);
  await until(() => headersOf(client.frames, 3).length > 0);
  expect(headersOf(client.frames, 3)[0]).toMatchObject({ "grpc-status": "4" });
  client.close();
});

test("only deadlines of calls that wait are watched", () => {
  const server = new VirtualServer().greet();
  const watched: number[] = [];
  const send = (...parts: readonly Uint8Array[]): void => {
    server.send(Buffer.concat(parts));
    watched.push(server.deadlines);
  };
  const message = data(1, grpcMessage(new Uint8Array(1)));
  send(headers(1, "/test.Echo/Unary", undefined, inTime), message);
  send(
    headers(3, "/test.Echo/Unary", undefined, inTime),
    headers(5, "/test.Echo/Unary", undefined, inTime),
  );
  send(data(3, grpcMessage(new Uint8Array(1))));
  send(data(5, grpcMessage(new Uint8Array(1))));
  expect(watched).toEqual([0, 2, 1, 0]);
});
