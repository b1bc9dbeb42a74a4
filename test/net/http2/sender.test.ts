// Answers that must wait in their stream: what is copied of them, and that they arrive whole.

import * as fc from "fast-check";
import { expect, it } from "vitest";
import { concatBytes } from "../../../src/base/index.ts";
import { OutgoingStream, prefixOf, Sender } from "../../../src/net/http2/sender.ts";
import type { BufferedShare } from "../../../src/net/listener/index.ts";

class Stream extends OutgoingStream {
  onQueueDrained(): void {}
  onSendClosed(): void {}
}

/** A stream whose client has given no window yet. */
function waitingStream(): { readonly sender: Sender; readonly stream: Stream } {
  const share = { add: () => undefined, total: { isAmple: true } } as unknown as BufferedShare;
  return { sender: new Sender(() => undefined, share), stream: new Stream(1, 0) };
}

it("copies a long answer once, however many follow it", () => {
  const { sender, stream } = waitingStream();
  const slab = new Uint8Array(10_000_000);
  const parts = Array.from({ length: 1_000 }, (_, i) => slab.subarray(i * 9_000, (i + 1) * 9_000));
  sender.message(stream, parts);
  const pieces = [...(stream.parts ?? [])];
  expect(pieces.filter(({ buffer }) => buffer === slab.buffer)).toHaveLength(0);
  sender.message(stream, parts);
  expect(pieces.filter((piece, at) => stream.parts?.[at] !== piece)).toHaveLength(0);
});

it("shares large parts with the other streams that they wait in", () => {
  const { sender, stream } = waitingStream();
  const large = Array.from({ length: 100 }, () => new Uint8Array(100_000));
  sender.message(
    stream,
    large.flatMap((part) => [Uint8Array.of(1), part]),
  );
  expect(large.filter((part) => stream.parts?.includes(part) !== true)).toHaveLength(0);
});

it("keeps what is left to send, whenever windows open", async () => {
  const size = fc.oneof(
    { arbitrary: fc.nat(40), weight: 40 },
    fc.integer({ min: 60_000, max: 140_000 }),
  );
  const step = fc.tuple(fc.array(size, { maxLength: 90, size: "max" }), fc.nat(20_000));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
      const { sender, stream } = waitingStream();
      sender.widen(1_000_000);
      const written: Uint8Array[] = [];
      let sentBytes = 0;
      for (const [sizes, windowBytes] of steps) {
        const parts = sizes.map((length, i) => Uint8Array.from({ length }, (_, at) => at * 7 + i));
        // Longer than any window, so that something always waits.
        parts.push(new Uint8Array(20_001).fill(written.length));
        written.push(prefixOf(concatBytes(parts).length, false), ...parts);
        sender.message(stream, parts);
        sender.widenStream(stream, windowBytes);
        sentBytes += windowBytes;
        const left = concatBytes(stream.parts ?? []).subarray(stream.partOffset);
        expect(Buffer.compare(left, concatBytes(written).subarray(sentBytes))).toBe(0);
      }
    }),
    { numRuns: 40 },
  );
});
