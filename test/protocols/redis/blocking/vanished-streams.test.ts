// A client that waits in XREADGROUP gets the error that its command would get now, as in Redis 7.4.

import { expect, it } from "vitest";
import { wrongType } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { startThree } from "./blocking-cluster.ts";

const noGroup = "NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option";

it.each([
  [["DEL s"], noGroup],
  [["FLUSHALL"], noGroup],
  [["FLUSHDB"], noGroup],
  [["SWAPDB 0 1"], noGroup],
  [["RENAME s t"], noGroup],
  [["MOVE s 1"], noGroup],
  [["PEXPIRE s 50"], noGroup],
  [["XGROUP DESTROY s g"], noGroup],
  [["XADD t 1 f v", "RENAME t s"], noGroup],
  [["SET s text"], wrongType.message],
  [["DEL s", "SADD s member"], wrongType.message],
  [["RPUSH t 1", "RENAME t s"], wrongType.message],
])("answers the readers on all members after %j", async (lines, error) => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.run(leader, "XGROUP CREATE s g $ MKSTREAM");
  for (const [at, member] of [first, leader, second, first].entries()) {
    await world.wait(member, String(at), `XREADGROUP GROUP g c${at} BLOCK 0 STREAMS s >`);
  }
  await world.wait(second, "reader", "XREAD BLOCK 0 STREAMS s 5");
  expect(world.blockedOn(second).groupKeyCount).toBe(1);
  await world.run(second, ...lines);
  await cluster.run(400);
  expect(world.served).toEqual([0, 1, 2, 3].map((at) => `${at} ${JSON.stringify(error)}`));
  expect(world.blockedOn(second).groupKeyCount).toBe(0);
});

it("names the stream that is gone, of several", async () => {
  const { world, leader, first } = await startThree();
  await world.run(leader, "XGROUP CREATE r g $ MKSTREAM", "XGROUP CREATE s g $ MKSTREAM");
  await world.wait(first, "a", "XREADGROUP GROUP g c BLOCK 0 STREAMS r s > >");
  await world.run(leader, "DEL s");
  expect(world.served).toEqual([`a ${JSON.stringify(noGroup)}`]);
});
