// The client port: telling protocols apart, TLS, bounds, closing, errors of listening.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer as createHttpServer, get } from "node:http";
import { get as getOverTls } from "node:https";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { connect as connectTls, type TlsOptions } from "node:tls";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { fromUtf8, silentLogger } from "../../../src/base/index.ts";
import { tlsCredentials } from "../../../src/client/transport/tls.ts";
import { createGrpcServer } from "../../../src/net/http2/index.ts";
import { Http1FrontEnd } from "../../../src/net/http/index.ts";
import { recipientOf } from "../../../src/net/listener/first-bytes.ts";
import {
  ClientPort,
  clientPortLimits,
  type ClientTls,
  peerOf,
  type FrontEnd,
  deferredFrontEnd,
} from "../../../src/net/listener/index.ts";
import { kinds, RawClient, startServer, until } from "../http2/harness.ts";

const grpcOptions = {
  receiveMessageBytesMax: 1,
  concurrentStreamsMax: 1,
  keepAliveMinTimeMs: 1,
  keepAliveIntervalMs: 1_000,
  keepAliveTimeoutMs: 1_000,
};

let directory = "";
const file = (name: string): Buffer => readFileSync(join(directory, name));

function makeCertificate(name: string, commonName: string): void {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  const names = ["-subj", `/CN=${commonName}`, "-addext", "subjectAltName=IP:127.0.0.1"];
  const out = ["-keyout", join(directory, `${name}.key`), "-out", join(directory, `${name}.crt`)];
  execFileSync("openssl", ["req", "-x509", "-days", "1", ...key, ...names, ...out], {
    stdio: "ignore",
  });
}

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-port-"));
  makeCertificate("server", "server");
  makeCertificate("renewed", "renewed");
  makeCertificate("client", "alice");
});
afterAll(() => rmSync(directory, { recursive: true }));

/** Certificates that stay, and let in whoever TLS does. */
function withCertificate(name: string, more: TlsOptions = {}): ClientTls {
  const options = { key: file(`${name}.key`), cert: file(`${name}.crt`), ...more };
  return {
    serverOptions: () => options,
    refusal: () => undefined,
    onRefused: () => {},
  };
}

function httpServer() {
  return createHttpServer((request, response) => response.end(`http ${request.url}`));
}

function httpGet(port: number, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host: "127.0.0.1", port, path, agent: false }, (response) => {
      let text = "";
      response.on("data", (chunk) => {
        text += String(chunk);
      });
      response.on("end", () => resolve(text));
    }).on("error", reject);
  });
}

/** Everything the server sends until it closes. */
function untilClosed(socket: Socket): Promise<string> {
  let text = "";
  return new Promise((resolve) => {
    socket.on("data", (chunk) => {
      text += chunk.toString("latin1");
    });
    socket.on("error", () => {});
    socket.on("close", () => resolve(text));
  });
}

test("the shortest beginning that can tell decides whose a connection is", async () => {
  const http = new Http1FrontEnd(httpServer());
  const grpc = createGrpcServer("direct", grpcOptions);
  const names = new Map<unknown, string>([
    [http, "HTTP/1.1"],
    [grpc, "HTTP/2"],
  ]);
  const of = (text: string): unknown => {
    const recipient = recipientOf(Buffer.from(text, "latin1"), [grpc, http]);
    return names.get(recipient) ?? recipient;
  };
  expect(["", "P", "PRI"].map(of)).toEqual(["more", "more", "more"]);
  expect(of("PRI ")).toBe("HTTP/2");
  expect(["PR", "PROPFIND", "PUT /", "G"].map(of)).toEqual(["more", ...Array(3).fill("HTTP/1.1")]);
  expect(of("\x16")).toBe("tls");
  expect(["\x00", "get /"].map(of)).toEqual([undefined, undefined]);
  await grpc.close(0);
});

describe.each(kinds)("one port for all, with %s", (kind) => {
  test("gRPC and HTTP/1.1 without TLS; the head may come byte by byte", async () => {
    const server = await startServer(kind, {}, { http: httpServer() });
    expect(fromUtf8(await server.client().unary("Unary", "x"))).toBe("x");
    expect(await httpGet(server.portNumber, "/version")).toBe("http /version");
    const socket = connect(server.portNumber, "127.0.0.1");
    const text = untilClosed(socket);
    for (const byte of "PUT /slow HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n") {
      socket.write(byte);
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await text).toContain("http /slow");
    await server.close();
  });

  test("TLS: gRPC with a client certificate, HTTPS, and no plaintext", async () => {
    const tls = withCertificate("server", {
      ca: file("client.crt"),
      requestCert: true,
      rejectUnauthorized: true,
    });
    const server = await startServer(kind, {}, { tls, http: httpServer() });
    const credential = tlsCredentials({
      ca: file("server.crt"),
      certificate: file("client.crt"),
      privateKey: file("client.key"),
    });
    const client = new RawClient(server.address, {}, credential);
    const stream = client.stream("Control");
    stream.on("error", () => {});
    await until(() => server.seen.streams.length === 1);
    expect(server.seen.streams[0]?.peer.certificateCommonName).toBe("alice");
    stream.cancel();
    client.close();

    const text = await new Promise((resolve, reject) => {
      const options = {
        host: "127.0.0.1",
        port: server.portNumber,
        path: "/health",
        servername: "",
        ca: file("server.crt"),
        key: file("client.key"),
        cert: file("client.crt"),
        agent: false,
      };
      getOverTls(options, (response) => response.on("data", (d) => resolve(String(d)))).on(
        "error",
        reject,
      );
    });
    expect(text).toBe("http /health");
    await expect(httpGet(server.portNumber, "/health")).rejects.toThrow();
    await server.close();
  });

  test("a reloaded certificate serves handshakes from then on", async () => {
    let current = withCertificate("server");
    const tls: ClientTls = { ...current, serverOptions: () => current.serverOptions() };
    const server = await startServer(kind, {}, { tls });
    const ask = async (ca: string): Promise<string> => {
      const client = new RawClient(server.address, {}, tlsCredentials({ ca: file(ca) }));
      try {
        return fromUtf8(await client.unary("Unary", ca, { deadline: Date.now() + 3_000 }));
      } finally {
        client.close();
      }
    };
    expect(await ask("server.crt")).toBe("server.crt");
    current = withCertificate("renewed");
    expect(await ask("renewed.crt")).toBe("renewed.crt");
    await expect(ask("server.crt")).rejects.toThrow();
    await server.close();
  });

  test("who says nothing, or nonsense, or half a TLS handshake, is closed", async () => {
    const tls = withCertificate("server");
    const server = await startServer(kind, {}, { tls, prefaceTimeoutMs: 100 });
    const silent = untilClosed(connect(server.portNumber, "127.0.0.1"));
    const nonsense = connect(server.portNumber, "127.0.0.1");
    nonsense.write("\x00\x01\x02");
    const half = connect(server.portNumber, "127.0.0.1");
    half.write("\x16\x03\x01");
    expect(await Promise.all([silent, untilClosed(nonsense), untilClosed(half)])).toBeDefined();
    await until(() => server.port.connections === 0);
    await server.close();
  });

  test.each([
    ["--max-connections-per-address", { connectionsPerAddressMax: 3 }, ["1", "1", "1", "1"]],
    ["--max-connections", { connectionsMax: 3 }, ["1", "2", "3", "4"]],
  ])("%s refuses more, with a warning; freed places are taken again", async (flag, max, hosts) => {
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (_: object, text: string) => warnings.push(text) };
    const server = await startServer(kind, {}, { ...max, logger });
    const port = server.portNumber;
    const [last, ...first] = hosts.map((host) => ({ port, localAddress: `127.0.0.${host}` }));
    const sockets = first.map((from) => connect({ host: "127.0.0.1", ...from }));
    await until(() => server.port.connections === 3);
    expect(await untilClosed(connect({ host: "127.0.0.1", port, ...last }))).toBe("");
    expect(await untilClosed(connect({ host: "127.0.0.1", port, ...last }))).toBe("");
    expect(server.port.refusedConnections).toBe(2);
    expect(warnings).toEqual([`refused a connection, since too many are open: raise ${flag}`]);
    for (const socket of sockets) {
      socket.destroy();
    }
    await until(() => server.port.connections === 0);
    expect(fromUtf8(await server.client().unary("Unary", "x"))).toBe("x");
    await server.close();
  });
});

test("one machine may have thousands of connections, as a Kubernetes API server has", async () => {
  const server = await startServer("direct");
  const sockets: Socket[] = [];
  while (sockets.length < 1_500) {
    // Fewer at a time than the system lets wait to be accepted.
    sockets.push(...Array.from({ length: 250 }, () => connect(server.portNumber, "127.0.0.1")));
    await until(() => server.port.connections === sockets.length);
  }
  expect(server.port.refusedConnections).toBe(0);
  for (const socket of sockets) {
    socket.destroy();
  }
  await server.close();
});

test("a slow HTTP/1.1 head meets node's timeouts though the server never listens", async () => {
  const http = createHttpServer({ connectionsCheckingInterval: 50, headersTimeout: 100 });
  const server = await startServer("grpc-js", {}, { http });
  const socket = connect(server.portNumber, "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\n");
  expect(await untilClosed(socket)).toContain("408 Request Timeout");
  await server.close();
});

test("a port in use is a clear error", async () => {
  const server = await startServer("grpc-js");
  const grpc = createGrpcServer("grpc-js", grpcOptions);
  const port = new ClientPort({ ...clientPortLimits, frontEnds: [grpc] });
  const address = { host: "127.0.0.1", port: server.portNumber, plaintext: true, tls: false };
  await expect(port.listen(address)).rejects.toThrow(
    `cannot listen on 127.0.0.1:${server.portNumber}: the address is in use by another process`,
  );
  await port.close(0);
  await server.close();
});

test("close frees the port, cuts who never spoke, and is idempotent", async () => {
  const server = await startServer("grpc-js", {}, { http: httpServer() });
  const silent = untilClosed(connect(server.portNumber, "127.0.0.1"));
  await until(() => server.port.connections === 1);
  const hourMs = 3_600_000;
  await Promise.all([server.port.close(hourMs), server.port.close(hourMs)]);
  expect(await silent).toBe("");
  await expect(httpGet(server.portNumber, "/")).rejects.toThrow("ECONNREFUSED");
});

/**
 * A protocol of lines that begin with `*`, answered with who asked; as a new front end would be.
 */
class StarFrontEnd implements FrontEnd {
  readonly hasSilentClients = true;
  readonly sockets = new Set<Socket>();

  speaks([first]: Uint8Array): boolean {
    return first === 0x2a;
  }

  accept(socket: Socket): void {
    this.sockets.add(socket);
    socket.once("close", () => this.sockets.delete(socket));
    const { certificateCommonName = "nobody", isEncrypted } = peerOf(socket);
    socket.on("data", (line) => {
      socket.write(`${String(line).trim()} from ${certificateCommonName}, ${isEncrypted}\n`);
    });
    socket.resume();
  }

  close(): Promise<void> {
    for (const socket of this.sockets) {
      socket.end("bye\n");
    }
    return Promise.resolve();
  }
}

/** What is answered to `text`, up to the end of the line. */
function answer(socket: Socket, text: string): Promise<string> {
  socket.write(text);
  return new Promise((resolve, reject) => {
    socket.once("data", (chunk) => resolve(String(chunk)));
    socket.once("close", () => reject(new Error("closed")));
  });
}

describe("another front end", () => {
  test("gets its connections, plain and TLS, beside gRPC and HTTP", async () => {
    const star = new StarFrontEnd();
    const trust = { ca: file("client.crt"), requestCert: true, rejectUnauthorized: true };
    const tls = withCertificate("server", trust);
    const grpc = createGrpcServer("direct", grpcOptions);
    const frontEnds = [grpc, new Http1FrontEnd(httpServer()), star];
    const port = new ClientPort({ ...clientPortLimits, frontEnds, tls });
    const place = { host: "127.0.0.1", port: 0, plaintext: true, tls: true };
    const bound = await port.listen(place);
    const plain = connect(bound.port, "127.0.0.1");
    expect(await answer(plain, "*1\n")).toBe("*1 from nobody, false\n");
    const certified = connectTls({
      host: "127.0.0.1",
      port: bound.port,
      ca: file("server.crt"),
      key: file("client.key"),
      cert: file("client.crt"),
    });
    expect(await answer(certified, "*2\n")).toBe("*2 from alice, true\n");
    expect(await httpGet(bound.port, "/x")).toBe("http /x");
    const last = untilClosed(plain);
    certified.on("error", () => {});
    await port.close(1_000);
    expect(await last).toBe("bye\n");
  });

  test("has an address to itself: any bytes are its own, and it may wait for them", async () => {
    const star = new StarFrontEnd();
    const port = new ClientPort({ ...clientPortLimits, frontEnds: [], prefaceTimeoutMs: 50 });
    const place = { host: "127.0.0.1", port: 0, plaintext: true, tls: false };
    const bound = await port.listen({ ...place, only: star });
    const socket = connect(bound.port, "127.0.0.1");
    await until(() => star.sockets.size === 1);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(await answer(socket, "PING\n")).toBe("PING from nobody, false\n");
    await port.close(1_000);
  });

  test("keeps silent clients, but not those that stop half-way or owe a handshake", async () => {
    const star = deferredFrontEnd(new StarFrontEnd(), () => undefined, "");
    const frontEnds = [createGrpcServer("direct", grpcOptions), star];
    const tls = withCertificate("server");
    const port = new ClientPort({ ...clientPortLimits, frontEnds, tls, prefaceTimeoutMs: 1_000 });
    const host = "127.0.0.1";
    const place = { host, port: 0, plaintext: true, tls: true };
    const shared = await port.listen(place);
    const own = await port.listen({ ...place, only: star });
    const secure = await port.listen({ ...place, plaintext: false });
    const encrypted = connectTls({ host, port: secure.port, ca: file("server.crt") });
    await once(encrypted, "session");
    const silent = [encrypted, connect(shared.port, host), connect(own.port, host)];
    await until(() => port.connections === 3);
    const half = connect(shared.port, host);
    half.write("PR");
    await Promise.all([untilClosed(half), untilClosed(connect(secure.port, host))]);
    expect(silent.map((socket) => socket.writable)).toEqual([true, true, true]);
    for (const socket of silent) {
      expect(await answer(socket, "*1\n")).toContain("*1 from nobody");
    }
    await port.close(1_000);
  });

  test("has its clients closed when they do not read", async () => {
    const star = new StarFrontEnd();
    const unreadLimits = { stalledAnyTimeoutMs: 1_000 };
    const port = new ClientPort({ ...clientPortLimits, frontEnds: [star], unreadLimits });
    const place = { host: "127.0.0.1", port: 0, plaintext: true, tls: false };
    const bound = await port.listen(place);
    const socket = connect(bound.port, "127.0.0.1");
    expect(await answer(socket, "*1\n")).toContain("*1");
    socket.pause();
    for (const one of star.sockets) {
      one.write(Buffer.alloc(20_000_000));
    }
    await until(() => port.connections === 0);
    socket.destroy();
    await port.close(0);
  });
});
