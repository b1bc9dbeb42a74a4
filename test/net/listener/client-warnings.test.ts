// An operator finds in the log why a client was cut off, or hangs.

import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../../../src/server/start-node.ts";
import { StallWatch } from "../../../src/net/http2/stall-watch.ts";
import { until } from "../http2/harness.ts";
import { frame, headers, RawH2, reset } from "../http2/raw-h2.ts";
import { VirtualServer } from "../http2/virtual-server.ts";
import { RememberedLog } from "../../tls/settings.ts";

async function start(): Promise<{ port: number; log: RememberedLog }> {
  const log = new RememberedLog();
  const node = await startNode({ memory: true, logger: log });
  onTestFinished(async () => await node[Symbol.asyncDispose]());
  return { port: Number(new URL(node.clientUrl).port), log };
}

test("clients that break one rule of HTTP/2 make one line", async () => {
  const { port, log } = await start();
  for (const sizeBytes of [20_000, 20_001, 20_002]) {
    const client = await RawH2.open(port);
    client.send(frame(0xff, 0, 0, new Uint8Array(sizeBytes)));
    await client.end();
  }
  expect(log.with("closed the connection")).toEqual([
    expect.stringMatching(/^warn .*frame of 20000 bytes.*127\.0\.0\.1:\d+/),
  ]);
});

test("a subscriber that falls behind is named", async () => {
  const { port, log } = await start();
  const subscriber = connect(port, "127.0.0.1").on("error", () => {});
  const publisher = connect(port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => {
    subscriber.destroy();
    publisher.destroy();
  });
  subscriber.write("*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\nc\r\n");
  await until(() => subscriber.bytesRead > 0);
  const address = `127.0.0.1:${subscriber.localPort}`;
  publisher.write(
    `*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1000000\r\n${"x".repeat(1e6)}\r\n`.repeat(60),
  );
  await until(() => log.with("messages too slowly").length > 0, 20_000);
  expect(log.with("closed the connection")).toEqual([expect.stringContaining(address)]);
});

test("a connection whose streams are all taken is told of, unless calls come and go", () => {
  const server = new VirtualServer({ concurrentStreamsMax: 1 }).greet();
  const stall = new StallWatch(server.connection, server.frames, 0);
  server.send(headers(1, "/test.Echo/Control"));
  for (let id = 1; id < 20; id += 2) {
    server.send(reset(id), headers(id + 2, "/test.Echo/Control"));
    stall.check(id * 1_000, false);
  }
  expect(server.warnings).toEqual([]);
  stall.check(25_000, false);
  stall.check(30_000, false);
  expect(server.warnings).toEqual([expect.stringContaining("raise --max-concurrent-streams")]);
});
