// Gives a parser one read, as the port does.

import type { Fill } from "../../src/net/listener/index.ts";

interface Receiver {
  readonly fill: Fill;
  feed(chunk: Buffer): void;
}

/** Reads of an odd length come as chunks alone, like those that have waited for their turn. */
export function receive(receiver: Receiver, read: Uint8Array): void {
  const source = Buffer.concat([read, Buffer.from("left from an earlier read")]);
  const filled = read.length % 2 === 0 ? receiver.fill(source, read.length) : 0;
  receiver.feed(Buffer.from(source.subarray(filled, read.length)));
  source.fill(0);
}
