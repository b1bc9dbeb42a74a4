// Frames between members, however the network cuts them.

import { expect, test, vi } from "vitest";
import { SeededRng } from "../../src/base/index.ts";
import { ByteQueue, frameBytesMax, takeFrame } from "../../src/peer/framing.ts";
import { chosenSeed } from "../support/seed.ts";

function headOf(bodyBytes: number): Buffer {
  const head = Buffer.alloc(5);
  head.writeUint32BE(bodyBytes + 1);
  return head;
}

test("frames come whole and in order, also to a reader that pauses", () => {
  const rng = new SeededRng(chosenSeed());
  const anySize = (): number => rng.below(2 ** (1 + rng.below(16)));
  const sent = Array.from({ length: 1_000 }, (_, i) => Buffer.alloc(anySize(), `frame ${i} `));
  const stream = Buffer.concat(sent.flatMap((body) => [headOf(body.length), body]));
  const queue = new ByteQueue();
  const received: Uint8Array[] = [];
  for (let at = 0; at < stream.length;) {
    const chunk = stream.subarray(at, at + anySize());
    queue.push(chunk);
    at += chunk.length;
    while (at === stream.length || rng.below(10) > 0) {
      const frame = takeFrame(queue);
      if (frame === undefined) {
        break;
      }
      received.push(frame.body);
    }
  }
  expect([received.length, queue.size]).toEqual([sent.length, 0]);
  expect(sent.findIndex((body, i) => !body.equals(received[i]!))).toBe(-1);
});

test("a length alone reserves no memory", () => {
  const queue = new ByteQueue();
  const reserve = vi.spyOn(queue, "reserve");
  queue.push(headOf(frameBytesMax - 1));
  expect(takeFrame(queue)).toBeUndefined();
  expect(reserve).not.toHaveBeenCalled();
});
