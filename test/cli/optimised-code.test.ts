// A member keeps its optimised code (docs/decisions/memory.md).

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";
import { ClusterProcesses, MemberProcess } from "../support/processes.ts";

test("a member detaches and shrinks no buffer, after which V8 would check each access", async () => {
  const file = join(await temporaryDirectory(), "trace.cjs");
  // The last words show that V8 still tells of it in this way.
  writeFileSync(
    file,
    `require("node:v8").setFlagsFromString("--trace-protector-invalidation");
    process.on("exit", () => {
      require("node:fs").writeSync(1, "the member has ended\\n");
      const buffer = new ArrayBuffer(8);
      structuredClone(buffer, { transfer: [buffer] });
    });`,
  );
  await using cluster = await ClusterProcesses.create(1);
  const { options } = cluster.members[0] as MemberProcess;
  const environment = { NODE_OPTIONS: `--require ${JSON.stringify(file)}` };
  const member = new MemberProcess({ ...options, environment });
  onTestFinished(() => member.stop("SIGKILL"));
  await member.start();
  const client = await Resp3Client.connect(options.clientPort);
  // More than the first segment of the log takes.
  for (let count = 0; count < 600; count++) {
    expect(await client.send(["SET", "key", "x".repeat(10_000)])).toBe("OK");
  }
  expect(await client.send("EVAL return(#string.rep('x',1e7)) 0")).toBe(1e7);
  client.close();
  await member.stop();
  expect(member.log).toMatch(/the member has ended.*ArrayBufferDetaching/s);
  expect(member.log.match(/ArrayBufferDetaching/g)).toHaveLength(1);
});
