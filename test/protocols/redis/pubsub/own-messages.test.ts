// In RESP3 a client gets the messages it has caused after the reply to its command, on any member.

import { it } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { RawClient, talk } from "../support/front-end-world.ts";

it("answers a command before its message", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
  for (const [at, member] of cluster.members.entries()) {
    const channel = `ch${at}`;
    const heard = `>3;$7;message;$3;${channel};$1;a;`;
    const client = new RawClient(portOf(member)).send("PING\r\nHELLO 3\r\nECHO end\r\n");
    while ((await client.line()) !== "end") {
      // What HELLO answers.
    }
    const event = `__keyspace@0__:${channel}`;
    await talk(client, [
      [`SUBSCRIBE ${channel}`, `>3;$9;subscribe;$3;${channel};:1;`],
      [`PUBLISH ${channel} a`, `:1;${heard}`],
      [`EVAL "redis.call('publish', '${channel}', 'a') return 7" 0`, `:7;${heard}`],
      [`MULTI;PUBLISH ${channel} a;EXEC`, `+OK;+QUEUED;*1;:1;${heard}`],
      [`WATCH other;MULTI;PUBLISH ${channel} a;EXEC`, `+OK;+OK;+QUEUED;*1;:1;${heard}`],
      [`SUBSCRIBE ${event}`, `>3;$9;subscribe;$18;${event};:2;`],
      [`SET ${channel} a`, `+OK;>3;$7;message;$18;${event};$3;set;`],
    ]);
    client.socket.destroy();
  }
});
