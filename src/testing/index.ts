// testing: clusters for the tests of other programs, the package's `quorate/testing`.
//
//   await using cluster = await startTestCluster();
//   const client = connect({ endpoints: cluster.endpoints });
//   const old = await cluster.killLeader();
//   await client.put(...);   // served by the two that are left
//   await old.start();       // comes back with what it had
//
// Redis, Memcached and DynamoDB clients connect to the same addresses:
//
//   await using node = await startTestNode();
//   const client = new DynamoDBClient(node.dynamoDbConfig);
//
// The members run the real code, with real sockets, but in this process, with disks in memory and
// with shorter timeouts than a server's. cluster.ts is the cluster, member.ts one member, and
// links.ts the connections between members.
//
// Rules:
// - A killed member breaks its calls and hands nothing over. After `start()` it has everything that
//   it acknowledged, because the memory keeps what was appended to its log. No write is lost or
//   torn; to test failing disks, run the server as a process.
// - A partition is silent (links.ts) and also applies to members that start during it.
// - `await using` or `close()` ends everything, and nothing stays on disk.
//
// Limits: the members share one thread with the test. So measured speeds mean nothing, and a test
// that blocks the thread longer than the election timeout causes a change of the leader.

export { startTestCluster, startTestNode, TestCluster } from "./cluster.ts";
export type { DynamoDbConfig } from "./dynamodb.ts";
export { TestMember } from "./member.ts";
export type { TestNodeOptions } from "./member.ts";
