// Clients of every protocol leave in the middle of large requests and answers. Afterwards the
// member counts no memory for them: a rest would shift its limit for as long as it runs.

import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import { settingId } from "../../../src/net/http2/frame.ts";
import { budgets, BufferedTotal } from "../../../src/net/listener/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { RangeRequest } from "../../../src/wire/index.ts";
import {
  data,
  grpcMessage,
  headers,
  prefaceBytes,
  settings,
  windowUpdate,
} from "../http2/raw-h2.ts";
import { clientFrame, opcode } from "../../protocols/etcd/gateway/websocket-client.ts";
import { chosenSeed } from "../../support/seed.ts";

const value = "x".repeat(900_000);
const range = { key: btoa("k"), range_end: btoa("l") };
const watch = { create_request: { ...range, start_revision: 1 } };

function command(...words: string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

function post(path: string, body: object): string {
  const text = JSON.stringify(body);
  return `POST ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${text.length}\r\n\r\n${text}`;
}

const conversations: Record<string, readonly (string | Buffer)[]> = {
  "Redis reads": [command("SET", "k", value), command("MGET", "k", "k", "k").repeat(5)],
  "Redis transactions": [command("MULTI"), command("SET", "k", value).repeat(3), command("EXEC")],
  "Redis subscribers": [
    command("HELLO", "3") + command("SUBSCRIBE", "c"),
    command("PUBLISH", "c", value).repeat(3),
  ],
  "Redis waits": [command("BLPOP", "l", "0"), command("ECHO", "x".repeat(200_000))],
  Memcached: [`set m 0 0 ${value.length}\r\n${value}\r\n`, "get m m m\r\n".repeat(5)],
  "HTTP ranges": [post("/v3/kv/range", range).repeat(2)],
  "HTTP watches": [post("/v3/watch", watch)],
  WebSockets: [
    "GET /v3/watch HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: upgrade\r\nupgrade: websocket\r\n",
    "sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n",
    clientFrame(opcode.text, Buffer.from(JSON.stringify(watch))),
  ],
  gRPC: [
    prefaceBytes,
    settings([settingId.initialWindowSize, 2 ** 30]),
    windowUpdate(0, 2 ** 30),
    headers(1, "/etcdserverpb.KV/Range"),
    data(
      1,
      grpcMessage(
        RangeRequest.encode(RangeRequest.create({ key: utf8("k"), rangeEnd: utf8("l") })),
      ),
    ),
  ],
};

test.for(Object.entries(conversations))("%s", async ([, parts]) => {
  const add = vi.spyOn(BufferedTotal.prototype, "add");
  onTestFinished(() => add.mockRestore());
  await using node = await startNode({ memory: true });
  for (let i = 0; i < 10; i++) {
    const body = JSON.stringify({ key: btoa(`k${i}`), value: btoa(value) });
    await fetch(`${node.clientUrl}/v3/kv/put`, { method: "POST", body });
  }
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const open = (sizeBytes: number) => {
    const socket = connect(Number(new URL(node.clientUrl).port), "127.0.0.1");
    socket.on("error", () => {}).write(bytes.subarray(0, sizeBytes));
    return socket;
  };
  const rng = new SeededRng(chosenSeed());
  const last = open(bytes.length);
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      const socket = open(rng.below(bytes.length * 3));
      await setTimeout(rng.below(300));
      socket.destroy();
    }),
  );
  await expect
    .poll(() => add.mock.calls.some(([added]) => added > 0), { timeout: 10_000 })
    .toBe(true);
  last.destroy();
  const total = add.mock.contexts.at(-1) as BufferedTotal;
  await expect
    .poll(() => [total.freeBytes, total.largeShareCount], { timeout: 10_000 })
    .toEqual([budgets.buffered.bytesMax, 0]);
});
