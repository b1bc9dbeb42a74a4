// A request to the dashboard that is both malformed and forbidden is refused, and nothing more.

import { expect, onTestFinished, test, vi } from "vitest";
import { connect } from "../../src/client/transport/index.ts";
import { startNode } from "../../src/server/start-node.ts";

const redisQuestions = ["keys", "describe", "value", "elements", "element", "commands"];
const questions = [
  "keys",
  "search",
  "deletion",
  "hour",
  ...redisQuestions.map((name) => `redis-${name}`),
];
const fields = ["after", "database", "delimiter", "key", "patterns", "prefix", "text"];

test("leaves no rejection that would end the member", async () => {
  await using node = await startNode({ memory: true });
  await using client = connect({ endpoints: [node.clientUrl] });
  await client.userAdd({ name: "root", password: "secret" });
  await client.userGrantRole({ user: "root", role: "root" });
  await client.authEnable();
  const onUnhandled = vi.fn<() => void>();
  process.on("unhandledRejection", onUnhandled);
  onTestFinished(() => void process.off("unhandledRejection", onUnhandled));
  for (const question of questions) {
    for (const field of fields) {
      const request = { method: "POST", body: JSON.stringify({ [field]: [] }) };
      const reply = await fetch(`${node.clientUrl}/dashboard/data/${question}`, request);
      expect([reply.status, await reply.json()]).toMatchObject([expect.toBeOneOf([400, 403]), {}]);
    }
  }
  expect(onUnhandled).not.toHaveBeenCalled();
});
