// Clients for a Redis cluster, and for a master that sentinels watch. Prints what they read as
// JSON.

import { Cluster, Redis } from "ioredis";
import { createCluster, createSentinel } from "redis";

const host = "127.0.0.1";
const port = Number(process.argv[2]);
const name = "mymaster";

const clients = {
  ioredisCluster: new Cluster([{ host, port }]),
  ioredisSentinel: new Redis({ sentinels: [{ host, port }], name }),
  nodeRedisCluster: createCluster({ rootNodes: [{ url: `redis://${host}:${port}` }] }),
  nodeRedisSentinel: createSentinel({ name, sentinelRootNodes: [{ host, port }] }),
};
await clients.nodeRedisCluster.connect();
await clients.nodeRedisSentinel.connect();

const read = {};
for (const [kind, client] of Object.entries(clients)) {
  await client.set(kind, "written");
  read[kind] = await client.get(kind);
  (client.destroy ?? client.disconnect).call(client);
}
process.stdout.write(JSON.stringify(read));
