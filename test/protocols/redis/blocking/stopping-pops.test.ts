// A member that is stopped in order gives what it has popped to the client, or puts it back.

import { expect, it, onTestFinished } from "vitest";
import { startTestCluster, type TestMember } from "../../../../src/testing/index.ts";
import { RawClient, talk } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

const portOf = ({ clientUrl }: TestMember): number => Number(new URL(clientUrl).port);

async function connect(member: TestMember): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(member));
  onTestFinished(() => client.close());
  return client;
}

it("loses nothing that it pops while it stops", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader) as TestMember;
  const [other, local] = [await connect(leader), await connect(follower)];
  await other.send("RPUSH left a");
  await other.send("RPUSH stayed b");
  await other.send("WATCH left");
  const [leaving, staying] = [new RawClient(portOf(follower)), new RawClient(portOf(follower))];
  for (const client of [leaving, staying]) {
    client.send("*2\r\n$4\r\nLLEN\r\n$4\r\nleft\r\n");
    expect(await client.line()).toBe(":1");
  }
  // The pops are under way until the links are back.
  await cluster.isolate(follower);
  leaving.send("BLPOP left 0\r\n");
  staying.send("BLPOP stayed 0\r\n");
  const popping = async () => String(await local.send("CLIENT LIST")).match(/cmd=blpop/g)?.length;
  await expect.poll(popping).toBe(2);
  leaving.socket.destroy();
  await expect.poll(popping).toBe(1);
  const stopped = follower.stop();
  cluster.heal();
  await stopped;
  await talk(staying, [["", "*2;$6;stayed;$1;b;<closed>"]]);
  await other.send("MULTI");
  expect(await other.send("EXEC"), "it was popped").toBeNull();
  expect(await other.send("LRANGE left 0 -1")).toEqual(["a"]);
  expect(await other.send("EXISTS stayed")).toBe(0);
});
