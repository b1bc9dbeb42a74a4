// Pools of Redis and Memcached clients connect to the client port long before their first command.

import { once } from "node:events";
import { connect } from "node:net";
import { test } from "vitest";
import { ClusterProcesses } from "../../support/processes.ts";

test.concurrent.for([
  ["Redis", "--memcached=false", "*1\r\n$4\r\nPING\r\n", "+PONG\r\n"],
  ["Memcached", "--redis=false", "get k\r\n", "END\r\n"],
] as const)(
  "a silent client of %s outlasts one that stops in the preface of HTTP/2",
  { timeout: 60_000 },
  async ([, flag, request, reply], { expect }) => {
    await using cluster = await ClusterProcesses.start(1, [flag]);
    const port = Number(cluster.endpoints[0]?.split(":")[1]);
    const silent = connect(port, "127.0.0.1").setEncoding("latin1");
    const heard = Promise.race([once(silent, "data"), once(silent, "close")]);
    await once(silent, "connect");
    const half = connect(port, "127.0.0.1");
    half.write("PR");
    await once(half, "close");
    silent.write(request);
    expect(await heard).toEqual([reply]);
    silent.destroy();
  },
);
