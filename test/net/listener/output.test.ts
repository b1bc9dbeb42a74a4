import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Output } from "../../../src/net/listener/index.ts";
import { CertificateFolder } from "../../support/certificates.ts";

const host = "127.0.0.1";
const folder = new CertificateFolder();
const authority = folder.authority("ca");
const { key, cert } = authority.leaf("server");

afterAll(() => folder[Symbol.dispose]());

test.for([
  {
    kind: "plain",
    event: "connection",
    makeServer: (): Server => createServer(),
    open: (port: number): Socket => connect({ port, host }),
  },
  {
    kind: "TLS",
    event: "secureConnection",
    makeServer: (): Server => createTlsServer({ key, cert }),
    open: (port: number): Socket =>
      connectTls({ port, host, servername: "localhost", ca: authority.cert }),
  },
])("replies stay intact when a $kind socket takes only some of them", async (row) => {
  const server = row.makeServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const connected = once(server, row.event);
  const client = row.open((server.address() as AddressInfo).port);
  const [accepted] = (await connected) as [Socket];
  const output = new Output();
  const sent: Buffer[] = [];
  while (accepted.writableLength < 100_000) {
    const reply = Buffer.alloc(sent.length % 50 === 0 ? 9_001 : 3_001, sent.length);
    sent.push(reply);
    output.bytes(reply);
    output.flush(accepted);
  }
  accepted.end();
  const received = Buffer.concat((await client.toArray()) as Buffer[]);
  expect(received.equals(Buffer.concat(sent))).toBe(true);
});
