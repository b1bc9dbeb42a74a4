// Closing a node frees its memory, as tests start and close hundreds.

import { once } from "node:events";
import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { QuorateNode } from "../../src/node/index.ts";
import { Quorate } from "../../src/client/sdk/index.ts";
import { startNode } from "../../src/server/start-node.ts";
import { startTestCluster } from "../../src/testing/index.ts";
import { countReachable } from "../support/reachable.ts";

/** Of the nodes that start from now on. A spy would keep them itself. */
function watchNodes(): readonly WeakRef<object>[] {
  const nodes: WeakRef<object>[] = [];
  const start = Reflect.get(QuorateNode.prototype, "start");
  QuorateNode.prototype.start = function (this: QuorateNode) {
    nodes.push(new WeakRef(this));
    return start.call(this);
  };
  onTestFinished(() => {
    QuorateNode.prototype.start = start;
  });
  return nodes;
}

/** Sends lines, and leaves the connection open once there is an answer. */
async function send(endpoint: string, lines: string): Promise<void> {
  const [host, port] = endpoint.split(":");
  const socket = connect(Number(port), host).on("error", () => undefined);
  socket.write(`${lines.replaceAll("|", "\r\n")}\r\n`);
  await once(socket, "data");
  socket.resume();
}

const commandOf = (line: string): string =>
  line
    .split(" ")
    .reduce((all, word) => `${all}|$${word.length}|${word}`, `*${line.split(" ").length}`);

async function useAllProtocols(endpoint: string): Promise<void> {
  const store = new Quorate({ endpoints: [endpoint] });
  await store.put("key", "value");
  store.close();
  for (const lines of [
    `${commandOf("SET a 1 EX 3600")}|${commandOf("BLPOP list 3600")}`,
    commandOf("EVAL return(redis.call('GET','a')) 0"),
    `${commandOf("HELLO 3")}|${commandOf("CLIENT TRACKING ON")}|${commandOf("SUBSCRIBE news")}`,
    "set b 0 3600 1|x",
    "GET /metrics HTTP/1.1|Host: localhost|",
    'POST /v3/lease/grant HTTP/1.1|Host: localhost|Content-Length: 12||{"TTL":3600}',
    'POST /v3/watch HTTP/1.1|Host: localhost|Content-Length: 33||{"create_request":{"key":"aw=="}}',
  ]) {
    await send(endpoint, lines);
  }
}

it("lets go of a node that was closed", async () => {
  const nodes = watchNodes();
  await (async () => {
    await using node = await startNode({ memory: true });
    await useAllProtocols(new URL(node.clientUrl).host);
  })();
  expect(nodes).toHaveLength(1);
  await expect.poll(() => countReachable(nodes), { interval: 500 }).toBe(0);
});

it("lets go of the members of a cluster, killed or closed", async () => {
  const nodes = watchNodes();
  await (async () => {
    await using cluster = await startTestCluster();
    for (const endpoint of cluster.endpoints) {
      await useAllProtocols(endpoint);
    }
    await cluster.killLeader();
    await cluster.leader();
  })();
  expect(nodes.length).toBeGreaterThanOrEqual(3);
  await expect.poll(() => countReachable(nodes), { interval: 500 }).toBe(0);
});
