// HTTP/1.1 keep-alive connections that time out during a process pause.

import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { createHttpServer } from "../../../src/net/http/server.ts";
import { BufferedTotal } from "../../../src/net/listener/index.ts";
import { RememberedLog } from "../../tls/settings.ts";

const request = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
const idleMs = 200;

test("a request that waits unread is answered, and an idle connection is closed", async () => {
  const handle = () => ({ status: 200, headers: [], body: new Uint8Array(0) });
  const bounds = { buffered: new BufferedTotal() };
  await using server = createHttpServer({ handle }, 1_000, new RememberedLog(), bounds);
  Object.assign(server, { keepAliveTimeout: idleMs, keepAliveTimeoutBuffer: 0 });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  onTestFinished(() => void client.destroy());
  client.write(request);
  await once(client, "data");

  // Timers come next after an immediate, before any socket is read.
  await nextTurn();
  client.write(request);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * idleMs);
  expect((await client.toArray()).join("")).toMatch(/^HTTP\/1.1 200 /);
});
