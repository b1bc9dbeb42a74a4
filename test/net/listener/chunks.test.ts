// Reading and writing accepted connections: whole, in order, and only while the reader wants it.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import { InputQueue, onChunk, Output, writeAtOnce } from "../../../src/net/listener/index.ts";
import { CertificateFolder } from "../../support/certificates.ts";
import { ManualLoop } from "../../support/manual-loop.ts";

const host = "127.0.0.1";
const folder = new CertificateFolder();
const authority = folder.authority("ca");
const { key, cert } = authority.leaf("server");

afterAll(() => folder[Symbol.dispose]());

const kinds = [
  {
    kind: "a plain connection",
    event: "connection",
    makeServer: (): Server => createServer({ allowHalfOpen: true }),
    open: (port: number): Socket => connect({ port, host }),
  },
  {
    kind: "a connection over TLS",
    event: "secureConnection",
    makeServer: (): Server => createTlsServer({ key, cert, allowHalfOpen: true }),
    open: (port: number): Socket =>
      connectTls({ port, host, servername: "localhost", ca: authority.cert }),
  },
];

describe.each(kinds)("$kind", ({ event, makeServer, open }) => {
  let server: Server;
  let client: Socket;
  let accepted: Socket;

  beforeEach(async () => {
    server = makeServer().listen(0, host);
    await once(server, "listening");
    const connected = once(server, event);
    client = open((server.address() as AddressInfo).port);
    [accepted] = (await connected) as [Socket];
  });

  afterEach(() => {
    client.destroy();
    accepted.destroy();
    server.close();
  });

  it("gives all that is sent, also what was read before, and then the end", async () => {
    // As the port does to learn the protocol.
    client.write("first ");
    const [head] = (await once(accepted, "data")) as [Buffer];
    accepted.pause();
    accepted.unshift(head);
    const chunks: Buffer[] = [];
    expect(onChunk(accepted, (chunk) => chunks.push(chunk))).toBe(true);
    accepted.resume();
    const sent = randomBytes(3_000_000);
    client.end(sent);
    await once(accepted, "end");
    expect(Buffer.concat(chunks).equals(Buffer.concat([Buffer.from("first "), sent]))).toBe(true);
  });

  it.for([
    { sizes: "small", isBusy: false, stepBytes: 37, sizeBytesMax: 1_100 },
    { sizes: "larger", isBusy: true, stepBytes: 373, sizeBytesMax: 15_000 },
  ])("leaves $sizes chunks as they are when later ones come", async (row) => {
    const { isBusy, stepBytes, sizeBytesMax } = row;
    const chunks: Buffer[] = [];
    const take = (chunk: Buffer): void => {
      chunks.push(chunk);
      accepted.write("+");
    };
    onChunk(accepted, take, { shared: Buffer.alloc(64 * 1024), isBusy });
    const sent = Array.from({ length: 300 }, (_, at) =>
      Buffer.alloc(1 + ((at * stepBytes) % sizeBytesMax), at),
    );
    for (const piece of sent) {
      client.write(piece);
      await once(client, "data");
    }
    expect(Buffer.concat(chunks).equals(Buffer.concat(sent))).toBe(true);
    expect(new Set(chunks.map(({ buffer }) => buffer)).size).toBeLessThan(chunks.length / 3);
    // Whoever keeps a small one keeps little else.
    const small = chunks.filter(({ length }) => length <= 1024);
    expect(Math.max(...small.map(({ buffer }) => buffer.byteLength))).toBeLessThanOrEqual(4096);
  });

  it("fills a value without a turn, but never before a chunk that waits for one", async () => {
    const loop = new ManualLoop();
    const heard: string[] = [];
    const accepts = { holdsRequests: true };
    const fill = (source: Buffer, length: number): number => {
      const [letters = ""] = /^[a-z]*/.exec(source.toString("latin1", 0, length)) ?? [];
      heard.push(`filled ${letters}`);
      return letters.length;
    };
    const take = (chunk: Buffer): number => heard.push(`chunk ${String(chunk)}`);
    new InputQueue(loop, accepts).onChunk(accepted, take, fill);
    for (const text of ["ab", "cd1", "ef"]) {
      const readBytes = accepted.bytesRead + text.length;
      client.write(text);
      await expect.poll(() => accepted.bytesRead, { interval: 1 }).toBe(readBytes);
    }
    expect(heard.splice(0)).toEqual(["filled ab", "chunk ", "filled cd"]);
    accepts.holdsRequests = false;
    loop.endTurn();
    expect(heard).toEqual(["chunk 1", "chunk ef"]);
  });

  it("keeps answers in order when the system takes only some of them", async () => {
    const output = new Output();
    const sent: Buffer[] = [];
    while (accepted.writableLength < 100_000) {
      const answer = Buffer.alloc(sent.length % 50 === 0 ? 9_001 : 3_001, sent.length);
      sent.push(answer);
      output.bytes(answer);
      output.flush(accepted);
    }
    accepted.end();
    const received = Buffer.concat((await client.toArray()) as Buffer[]);
    expect(received.equals(Buffer.concat(sent))).toBe(true);
  });

  it("writes without the stream only what is plain, and never when corked or closed", () => {
    const write = (): number => writeAtOnce(accepted, Buffer.from("answer"), 3);
    expect(write()).toBe(event === "connection" ? 3 : 0);
    accepted.cork();
    expect(write()).toBe(0);
    accepted.uncork();
    client.on("error", () => undefined);
    accepted.destroy();
    expect(write()).toBe(0);
  });

  it("reads nothing while it is paused", async () => {
    const size = 20_000_000;
    let received = 0;
    const began = new Promise<void>((resolve) => {
      onChunk(accepted, (chunk) => {
        received += chunk.length;
        accepted.pause();
        resolve();
      });
    });
    accepted.resume();
    let isSent = false;
    client.end(Buffer.alloc(size), () => {
      isSent = true;
    });
    await began;
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(received).toBeLessThan(size / 100);
    // The client waits as well.
    expect(isSent).toBe(false);
    const goOn = setInterval(() => accepted.resume(), 0);
    await once(accepted, "end");
    clearInterval(goOn);
    expect(received).toBe(size);
  });
});
