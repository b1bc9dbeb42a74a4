// The keys that rules are applied to, for every command and whatever its arguments.

import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../../src/base/index.ts";
import { Acl } from "../../../../src/protocols/redis/commands/permissions/acl.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { pick } from "../../../sim/options.ts";
import { chosenSeed } from "../../../support/seed.ts";

const words = ["", ..."k 0 1 1 2 -1 99999999999 STORE STORE STREAMS BY * SET CREATE".split(" ")];

it("denies a reader every command that writes to keys, and takes any arguments", () => {
  const selectors = [{ keys: ["%R~*"], channels: [], commands: ["+@all"] }];
  const reader = new Acl({ user: "reader", selectors });
  const rng = new SeededRng(chosenSeed());
  const neverDenied = [...commands.values()].filter((command) => {
    // redis.acl_check_cmd does not check their number.
    const draw = () => Array.from({ length: rng.below(10) }, () => utf8(pick(rng, words)));
    const denials = Array.from({ length: 1_000 }, () => reader.missingPermission(command, draw()));
    return denials.every((denial) => denial === undefined);
  });
  const writing = neverDenied.filter(({ flags }) => flags.includes("write"));
  // As in Redis: XREADGROUP needs the right to read, and the others name no keys.
  expect(writing.map(({ name }) => name).sort()).toEqual(
    "flushall flushdb function script swapdb xreadgroup".split(" "),
  );
});
