// A client that asks for the debugger counts on its script changing nothing.

import { expect, onTestFinished, test } from "vitest";
import { FrontEndWorld } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

test.each(["YES", "sync"])("no script runs after SCRIPT DEBUG %s", async (mode) => {
  await using world = await FrontEndWorld.open();
  const client = await Resp3Client.connect(world.port);
  onTestFinished(() => client.close());
  const script = "EVAL return(redis.call('DEL','precious')) 0";
  await client.send("SET precious 1");
  expect(await client.send(`SCRIPT DEBUG ${mode}`)).toMatch(/^ERR there is no debugger/);
  expect(await client.send(script)).toMatch(/was not run/);
  await client.send("MULTI");
  await client.send(script);
  expect(await client.send("EXEC")).toMatch(/^EXECABORT/);
  expect(await client.send("SCRIPT DEBUG perhaps")).toBe("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  expect(await client.send("EXISTS precious")).toBe(1);
  expect(await client.send("SCRIPT DEBUG NO")).toBe("OK");
  expect(await client.send(script)).toBe(1);
});
