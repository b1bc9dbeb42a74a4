// What attackers cost the others, measured; so this file runs with no other beside it.

import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { startTarget } from "./attack-target.ts";
import { collect, until } from "./harness.ts";

test("an honest client beside attackers keeps its p99 under 200 ms", async () => {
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
  const latencies: number[] = [];
  const chat = honest.stream("Chat");
  const chatDone = collect(chat);
  const endMs = performance.now() + 3_000;
  while (performance.now() < endMs || !output.includes("twice")) {
    const startedMs = performance.now();
    chat.write(utf8("x"));
    await honest.unary("Later", "ping");
    latencies.push(performance.now() - startedMs);
  }
  chat.end();
  attackers.kill("SIGTERM");
  await exited;
  expect((await chatDone).code).toBe(0);
  // Each attack ran, and was ended by the server, again and again.
  const rounds = JSON.parse(output.slice(output.indexOf("["))) as number[];
  expect(rounds.every((count) => count >= 2)).toBe(true);
  latencies.sort((a, b) => a - b);
  const p99 = latencies[Math.floor(latencies.length * 0.99)] ?? Number.POSITIVE_INFINITY;
  console.log(`${latencies.length} calls, p99 ${p99.toFixed(1)} ms, attacks ${rounds.join(" ")}`);
  expect(latencies.length).toBeGreaterThan(100);
  expect(p99).toBeLessThan(200);
  await target.finish();
});
