// Members differ in which scripts they keep compiled. That must never change a result.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import { Work } from "../../../../src/state/keyspace/index.ts";

it("runs a kept script in a new state of Lua, after the last one was given back for its size", () => {
  const engine = new LuaEngine();
  const text = utf8(`return #{${"function()end,".repeat(95_000)}}`);
  const host = {
    random: () => 0,
    knows: () => true,
    permits: () => true,
    call: () => "OK",
    took: () => undefined,
    work: new Work(),
  };
  const run = () => engine.run({ sha1: engine.sha1Of(text), text }, [], [], host);
  expect([run(), run()]).toEqual([95_000, 95_000]);
});
