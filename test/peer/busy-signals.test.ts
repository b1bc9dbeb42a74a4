// A member whose main thread is busy signals liveness from another thread, over TCP and TLS.

import { setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import type { MemberId } from "../../src/base/index.ts";
import type { PeerTransport } from "../../src/peer/index.ts";
import { peerTransport } from "../../src/server/security.ts";
import { TlsCredentials } from "../../src/tls/index.ts";
import { CertificateFolder } from "../support/certificates.ts";
import { RememberedLog, tlsSettings } from "../tls/settings.ts";
import { introduce, startMember, type TestMember } from "./peer-fixtures.ts";

const tickMs = 20;

interface Listener extends TestMember {
  /** From whom signals have come. */
  readonly heard: MemberId[];
}

async function startListener(id: number, transport?: PeerTransport, port = 0): Promise<Listener> {
  const heard: MemberId[] = [];
  const overrides = { onBusy: (from: MemberId) => void heard.push(from) };
  const secure = transport === undefined ? {} : { scheme: "https" as const, transport };
  return { ...(await startMember(id, { overrides, port, ...secure })), heard };
}

/** Ticks and computes in turns, until `listener` has heard of that. */
async function workUntilHeard(member: TestMember, listener: Listener): Promise<void> {
  while (listener.heard.length === 0) {
    member.network.tick([listener.id], tickMs);
    for (const endMs = performance.now() + 5 * tickMs; performance.now() < endMs;) {
      // Busy.
    }
    member.network.tick([listener.id], tickMs);
    await setTimeout(1);
  }
}

test("only those hear of it who are named", async () => {
  const [a, b, c] = [await startMember(1), await startListener(2), await startListener(3)];
  introduce(a, b, c);
  await workUntilHeard(a, b);
  expect([b.heard[0], c.heard]).toEqual([a.id, []]);
  await workUntilHeard(a, c);
  b.heard.length = 0;
  c.heard.length = 0;
  await workUntilHeard(a, c);
  expect(b.heard).toEqual([]);
});

test("a member that has restarted hears it again", async () => {
  const [a, b] = [await startMember(1), await startListener(2)];
  introduce(a, b);
  await workUntilHeard(a, b);
  await b.network.close();
  const again = await startListener(2, undefined, Number(new URL(b.url).port));
  await workUntilHeard(a, again);
  expect(again.heard[0]).toBe(a.id);
});

test("over TLS the thread shows the member's certificate", async () => {
  using folder = new CertificateFolder();
  const ca = folder.authority("ca");
  const log = new RememberedLog();
  const transport = (name: string): PeerTransport => {
    const { certFile, keyFile } = ca.leaf(name);
    const settings = tlsSettings({ role: "peer", certFile, keyFile, trustedCaFile: ca.caFile });
    return peerTransport(new TlsCredentials(settings, log), false, log);
  };
  const [a, b] = [await startListener(1, transport("a")), await startListener(2, transport("b"))];
  introduce(a, b);
  await workUntilHeard(a, b);
  expect(log.with("rejected")).toEqual([]);
});

test("a member that only waits, as for its disk, is not busy", async () => {
  const [a, b] = [await startMember(1), await startListener(2)];
  introduce(a, b);
  await workUntilHeard(a, b);
  // Until the threads of the compiler and the collector have nothing to do either.
  const signalsInWait = async (): Promise<number> => {
    b.heard.length = 0;
    a.network.tick([b.id], tickMs);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10 * tickMs);
    a.network.tick([b.id], tickMs);
    await setTimeout(tickMs);
    return b.heard.length;
  };
  await expect.poll(signalsInWait).toBe(0);
});
