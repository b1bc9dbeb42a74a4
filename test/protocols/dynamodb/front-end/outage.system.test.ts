// Without a leader a request is held, and then answered so that an SDK waits before it tries again.

import { expect, it } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { RawDynamoDb, refusalOf } from "../support.ts";

it("answers 500 with a delay while there is no quorum, and serves again after it", async () => {
  await using cluster = await startTestCluster(3);
  const db = new RawDynamoDb((await cluster.isolate()).clientUrl);
  const startedMs = performance.now();
  const replies = await Promise.all([
    db.send("ListTables"),
    db.send("PutItem", { TableName: "absent", Item: { pk: { S: "a" } } }),
  ]);
  expect(performance.now() - startedMs).toBeGreaterThan(5_000);
  for (const reply of replies) {
    expect([reply.status, reply.headers.get("x-amz-retry-after")]).toEqual([500, "1000"]);
    expect((await refusalOf(reply)).type).toBe("InternalServerError");
  }
  const held = db.call("ListTables");
  cluster.heal();
  expect(await held).toEqual({ TableNames: [] });
}, 60_000);
