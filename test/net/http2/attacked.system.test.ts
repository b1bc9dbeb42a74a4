// A well-behaved client is served while abusive ones are disconnected again and again.

import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { startTarget } from "./attack-target.ts";
import { collect, until } from "./harness.ts";

test("an honest client beside attackers has all its calls answered", async () => {
  const target = await startTarget();
  const { server } = target;
  const script = fileURLToPath(new URL("attackers.ts", import.meta.url));
  const args = [script, String(server.portNumber)];
  const attackers = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  let output = "";
  attackers.stdout.on("data", (chunk) => {
    output += String(chunk);
  });
  const exited = new Promise((resolve) => attackers.on("exit", resolve));
  await until(() => output.includes("attacking"), 20_000);
  const honest = server.client();
  let calls = 0;
  const chat = honest.stream("Chat");
  const chatDone = collect(chat);
  while (calls < 100 || !output.includes("twice")) {
    chat.write(utf8("x"));
    await honest.unary("Later", "ping");
    calls++;
  }
  chat.end();
  attackers.kill("SIGTERM");
  await exited;
  expect((await chatDone).code).toBe(0);
  // Each attack ran, and was ended by the server, again and again.
  const rounds = JSON.parse(output.slice(output.indexOf("["))) as number[];
  expect(rounds.every((count) => count >= 2)).toBe(true);
  await target.finish();
});
