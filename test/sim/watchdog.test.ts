import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { causeOfEnd } from "./watchdog.ts";

const secondsMax = 1;

/** What becomes of a process that runs `work` as a player runs a run. */
async function outcomeOf(work: string): Promise<string> {
  const program = `
    import { watched } from ${JSON.stringify(new URL("watchdog.ts", import.meta.url))};
    process.on("message", () => watched(${work}, ${secondsMax}).then(() => process.send("done")));`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program], {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  child.send("play");
  try {
    return await Promise.race([
      once(child, "message").then(([message]) => String(message)),
      once(child, "exit").then(([code, signal]) => causeOfEnd(code, signal)),
    ]);
  } finally {
    child.kill("SIGKILL");
  }
}

test.concurrent("a simulation that never stops computing is ended", async () => {
  expect(await outcomeOf("() => { for (;;); }")).toBe("it computes without end");
});

test.concurrent("a simulation that waits for nothing is ended", async () => {
  expect(await outcomeOf("() => new Promise(() => {})")).toBe(
    "it waits for something that never comes",
  );
});

test.concurrent("time without the processor does not count", async () => {
  const pause = `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${3000 * secondsMax})`;
  expect(await outcomeOf(`async () => ${pause}`)).toBe("done");
});
