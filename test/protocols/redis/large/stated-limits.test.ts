// Tools split what they send by the limits that CONFIG GET states.

import { expect, it } from "vitest";
import { startTestNode } from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { Resp3Client } from "../support/resp3-client.ts";

it("takes a value of proto-max-bulk-len, and none much longer", async () => {
  const bytes = 60 * 1024 * 1024;
  await using member = await startTestNode();
  const client = await Resp3Client.connect(portOf(member));
  expect(await client.send("CONFIG SET proto-max-bulk-len 1gb")).toBe("OK");
  expect(await client.send("CONFIG GET proto-max-bulk-len")).toContain(String(bytes));
  expect(await client.send(["SET", "key", "v".repeat(bytes)])).toBe("OK");
  expect(await client.send(["SET", "key", "v".repeat(bytes * 1.05)])).toMatch(/too large/);
  client.close();
});

it("lets a setting of a flag be set to what it is, and to nothing else", async () => {
  await using member = await startTestNode();
  const client = await Resp3Client.connect(portOf(member));
  expect(await client.send("CONFIG SET protected-mode yes")).toBe("OK");
  expect(await client.send("CONFIG SET protected-mode no")).toMatch(/--protected-mode$/);
  client.close();
});
