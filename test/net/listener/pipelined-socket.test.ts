// How far requests are read ahead. Whole pipelines are in pipelines.system.test.ts.

import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import {
  BufferedShare,
  BufferedTotal,
  InputQueue,
  PipelinedSocket,
} from "../../../src/net/listener/index.ts";
import type { WatchedSocket } from "../../../src/net/listener/index.ts";

test.for([
  [0, "the member", 1_024],
  [64, "the member", 256],
  [1_000, "the member", 64],
  [1_000, "other clients", 1_024],
  [1_000, "itself to read", 1_024],
] as const)(
  "beside %i with much waiting, a client that waits for %s gets %i KiB",
  ([count, cause, kibibytes]) => {
    const total = new BufferedTotal();
    for (let i = 0; i < count; i++) {
      new BufferedShare(total).add(100_000);
    }
    const socket = new PassThrough() as unknown as Socket;
    const watched = { share: new BufferedShare(total) } as WatchedSocket;
    const pipeline = new PipelinedSocket(socket, watched, new InputQueue(), () => {});
    if (cause === "itself to read") {
      socket.write(new Uint8Array(100_000));
    }
    const pauses = (waitingBytes: number): boolean => {
      pipeline.regulate(waitingBytes, cause === "other clients");
      return socket.isPaused();
    };
    expect([pauses(kibibytes * 1024 + 1), pauses(kibibytes * 1024)]).toEqual([true, false]);
  },
);
