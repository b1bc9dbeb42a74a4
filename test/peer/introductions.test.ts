// The introduction is the first message on each peer link, and decides whether the rest is
// accepted. Members of release 0.1 say nothing, and are refused.

import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { concatBytes, fromUtf8, utf8, writeU32 } from "../../src/base/index.ts";
import type { MemberId } from "../../src/base/index.ts";
import type { IncomingFrame, PeerHandlers, RefusalReason } from "../../src/peer/index.ts";
import {
  encodeHello,
  encodeReply,
  frameHead,
  frameKinds,
  messageHead,
} from "../../src/peer/framing.ts";
import { clusterId, frame, introduce, rawSocket, startMember, until } from "./peer-fixtures.ts";

/** Judges by `verdict`, and keeps what it was told. */
function judging(verdict: (text: string) => Promise<RefusalReason | undefined>): {
  readonly told: string[];
  readonly overrides: Partial<PeerHandlers>;
} {
  const told: string[] = [];
  const expectIntroduction = (from: MemberId) => (bytes: Uint8Array) => {
    told.push(`${from}: ${fromUtf8(bytes)}`);
    return verdict(fromUtf8(bytes));
  };
  return { told, overrides: { expectIntroduction } };
}

function framed(kind: Parameters<typeof frameHead>[0], body: Uint8Array): Uint8Array {
  const bytes = concatBytes([frameHead(kind), body]);
  writeU32(bytes, 0, bytes.length - 4);
  return bytes;
}

function message(text: string): Uint8Array {
  const bytes = concatBytes([messageHead(1), utf8(text)]);
  writeU32(bytes, 0, bytes.length - 4);
  return bytes;
}

test("frames wait until the introduction before them was judged", async () => {
  const order: string[] = [];
  const { told, overrides } = judging(async () => {
    await new Promise((resolve) => setTimeout(resolve, 50));
    order.push("judged");
    return undefined;
  });
  const onFrame = (_from: MemberId, { bytes }: IncomingFrame): void => {
    order.push(fromUtf8(bytes));
  };
  const a = await startMember(1);
  const b = await startMember(2, { overrides: { ...overrides, onFrame } });
  a.network.setPeers([{ id: b.id, urls: [b.url] }]);
  a.network.send(b.id, frame("one"));
  await until(() => told.length === 1);
  a.network.send(b.id, frame("two"));
  await until(() => order.length === 3);
  expect(order).toEqual(["judged", "one", "two"]);
  expect(told).toEqual(["1: member 1"]);
});

test.each(["called", "calling"])("a member that is refused when %s is not heard", async (role) => {
  const { told, overrides } = judging(() => Promise.resolve("diskLost"));
  const [a, b] = [await startMember(1), await startMember(2, { overrides })];
  if (role === "calling") {
    a.network.setPeers([{ id: b.id, urls: [b.url] }]);
    a.network.send(b.id, frame("from a stranger"));
    await until(() => a.refused.length > 0);
    expect(a.refused[0]).toBe("diskLost");
  } else {
    b.network.setPeers([{ id: a.id, urls: [a.url] }]);
    b.network.send(a.id, frame("question"));
    await until(() => a.frames.length === 1);
    // On the link on which it was asked, as it has none of its own.
    a.network.send(b.id, frame("answer"));
    await until(() => b.unreachable.length > 0);
  }
  expect(told[0]).toBe("1: member 1");
  expect(b.frames).toEqual([]);
});

test("a member that is refused pauses before it calls again", async () => {
  const timesMs: number[] = [];
  const { overrides } = judging(() => {
    timesMs.push(performance.now());
    return Promise.resolve("origin");
  });
  const [a, b] = [await startMember(1), await startMember(2, { overrides })];
  a.network.setPeers([{ id: b.id, urls: [b.url] }]);
  await until(() => timesMs.length >= 2);
  expect((timesMs[1] as number) - (timesMs[0] as number)).toBeGreaterThan(400);
});

test("a judge is there before the other member is asked what it is", async () => {
  const order: string[] = [];
  const overridesOf = (id: number): Partial<PeerHandlers> => ({
    expectIntroduction(from) {
      order.push(`${id} expects ${from}`);
      return () => Promise.resolve(undefined);
    },
    introduction() {
      order.push(`${id} speaks`);
      return utf8("");
    },
  });
  const [a, b] = [
    await startMember(1, { overrides: overridesOf(1) }),
    await startMember(2, { overrides: overridesOf(2) }),
  ];
  a.network.setPeers([{ id: b.id, urls: [b.url] }]);
  await until(() => order.length === 4);
  expect(order).toEqual(["2 expects 1", "1 expects 2", "1 speaks", "2 speaks"]);
});

test("an introduction may be said again, and then holds nothing up", async () => {
  const { told, overrides } = judging(() => Promise.resolve(undefined));
  const [a, b] = [await startMember(1), await startMember(2, { overrides })];
  introduce(a, b);
  await until(() => told.length === 2);
  a.network.introduce();
  a.network.send(b.id, frame("after"));
  await until(() => told.length === 3 && b.frames.length === 1);
});

test("a caller that does not introduce itself is cut off", async () => {
  const { told, overrides } = judging(() => Promise.resolve("diskLost"));
  const b = await startMember(2, { overrides });
  const socket = await rawSocket(b.url);
  const purpose = "messages";
  const from = 9n as MemberId;
  socket.write(encodeHello({ version: 1, purpose, clusterId, from, to: b.id }));
  await once(socket, "data");
  socket.write(message("old"));
  await once(socket.resume(), "close");
  expect(b.frames).toEqual([]);
  expect(told).toEqual([]);
});

test("a peer that does not know introductions is reported, and not heard", async () => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => {});
    socket.once("data", () => {
      socket.write(encodeReply(undefined));
      socket.once("data", () => {
        // Its words for a call that it does not know; the number of the call is 0.
        socket.write(framed(frameKinds.responseError, concatBytes([new Uint8Array(4), utf8("?")])));
        socket.write(message("old"));
      });
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => {
    for (const socket of sockets) {
      socket.destroy();
    }
    server.close();
  });
  const { told, overrides } = judging(() => Promise.resolve("diskLost"));
  const unsupported: MemberId[] = [];
  const onUnsupportedPeer = (id: MemberId): void => void unsupported.push(id);
  const b = await startMember(2, { overrides: { ...overrides, onUnsupportedPeer } });
  const { port } = server.address() as AddressInfo;
  b.network.setPeers([{ id: 9n as MemberId, urls: [`http://127.0.0.1:${port}`] }]);
  await until(() => unsupported.includes(9n as MemberId));
  expect(b.frames).toEqual([]);
  expect(told).toEqual([]);
});
