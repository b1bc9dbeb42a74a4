// import of JSON lines keeps times to live, and writes nothing of input that is not whole.

import { afterEach, beforeEach, expect, it } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { type Client, connect } from "../../../src/client/transport/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { control, type Outcome } from "../../support/control.ts";

let node: EmbeddedNode;
let client: Client;

beforeEach(async () => {
  node = await startNode({ memory: true });
  client = connect({ endpoints: [node.clientUrl] });
});

afterEach(() => {
  client.close();
  return node.close();
});

function importing(lines: readonly object[], ...flags: string[]): Promise<Outcome> {
  const input = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
  return control([`--endpoints=${node.clientUrl}`, "import", ...flags], { input });
}

/** The time to live that each key's lease was granted; 0 without one. */
async function timesToLive(): Promise<Record<string, number>> {
  const { kvs } = await client.range({ key: utf8("\0"), rangeEnd: utf8("\0") });
  const rows = kvs.map(async ({ key, lease: id }) => [
    Buffer.from(key).toString(),
    id === 0n ? 0 : (await client.leaseTimeToLive({ id })).grantedTtl,
  ]);
  return Object.fromEntries(await Promise.all(rows));
}

const head = { export: 1 };
const exported = [
  head,
  { lease: "7", granted_ttl: 9_000, ttl: 599 },
  { key: "leased", lease: "7" },
  { key: "ended", lease: "8" },
  { key: "lasting" },
  { end: true, keys: 3 },
];
const oneExpired = "2 keys imported, 1 left out: they have expired\n";

it.each([
  [[], oneExpired, { leased: 600, lasting: 0 }],
  [["--skip-existing"], oneExpired, { leased: 600, lasting: 0 }],
  [["--leases"], oneExpired, { leased: 9_000, lasting: 0 }],
  [["--no-leases"], "3 keys imported\n", { leased: 0, ended: 0, lasting: 0 }],
  [["--dry-run"], oneExpired.replace("imported", "would be imported"), {}],
])("treats leases as %j says", async (flags, out, expected) => {
  expect(await importing(exported, ...flags)).toEqual({ exit: 0, out, err: "" });
  expect(await timesToLive()).toEqual(expected);
});

it("keeps the time to live of a timed put", async () => {
  await using other = await startNode({ memory: true });
  await using writer = connect({ endpoints: [other.clientUrl] });
  await writer.put({ key: utf8("timed"), lease: -600n });
  const { out } = await control([`--endpoints=${other.clientUrl}`, "export"]);
  await control([`--endpoints=${node.clientUrl}`, "import"], { input: out });
  expect((await timesToLive())["timed"]).toBeCloseTo(600, -2);
});

const many = Array.from({ length: 2_500 }, (_, at) => ({ key: `k${at}` }));

it.each([
  ["nothing", [], "standard input is empty"],
  ["an export without its end", [head, ...many], "the end is missing: the file is cut off"],
  ["a wrong last line", [...many, { value: "v" }], 'line 2501: it has no "key"'],
  ["keys without their leases", [...many, { key: "k", lease: "7" }], "--no-leases imports"],
])("writes nothing of a pipe that has %s", async (_, lines, text) => {
  for (const flags of [[], ["--dry-run"]]) {
    const outcome = await importing(lines, ...flags);
    expect(outcome).toEqual({ exit: 3, out: "", err: expect.stringContaining(text) });
  }
  expect(await timesToLive()).toEqual({});
});

it("takes an export without keys", async () => {
  expect((await importing([head, { end: true, keys: 0 }])).out).toBe("0 keys imported\n");
});
