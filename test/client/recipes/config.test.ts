// Configuration: typed, live, always fitting and whole, also while members are killed and links
// cut.

import * as fc from "fast-check";
import {
  afterAll,
  beforeAll,
  describe,
  expect,
  expectTypeOf,
  it,
  onTestFinished,
  vi,
} from "vitest";
import { z } from "zod";
import { silentLogger } from "../../../src/base/index.ts";
import { readLeaves } from "../../../src/client/recipes/config-reading.ts";
import { changedKeys, leavesOf, objectOf } from "../../../src/client/recipes/config-tree.ts";
import {
  type ConfigChange,
  defineConfig,
  InvalidConfigError,
} from "../../../src/client/recipes/index.ts";
import { ClientError, CompactedError } from "../../../src/client/transport/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startServer } from "../../../src/server/member-server.ts";
import { configOf } from "../../../src/server/node-options.ts";
import type { TestCluster } from "../../../src/testing/index.ts";
import { threeMembers, underFaults } from "./chaos.ts";

const shop = defineConfig(
  z.object({
    port: z.number().int().max(65_535).default(8080),
    db: z.object({ host: z.string(), replicas: z.array(z.string()).default([]) }).default({
      host: "localhost",
      replicas: [],
    }),
    note: z.string().optional(),
  }),
);

let cluster: TestCluster;
let store: Quorate;

beforeAll(async () => {
  cluster = await threeMembers();
  store = new Quorate({ endpoints: cluster.endpoints });
});

afterAll(async () => {
  store.close();
  await cluster.close();
});

describe("a configuration's keys", () => {
  it("make the object that they were made of", async () => {
    const tree = fc.dictionary(fc.string(), fc.jsonValue());
    await fc.assert(
      fc.property(tree, (value) => {
        const stored = JSON.parse(JSON.stringify(value)) as unknown;
        expect(objectOf(leavesOf(stored))).toEqual(stored);
      }),
      { examples: [[JSON.parse('{"__proto__":{"a":1},"a/b":{"~c":[]},"":{"":{}}}')]] },
    );
  });

  it("take text that is no JSON, and let what is deeper stand over what is above", () => {
    const leaves = new Map([
      ["db", '{"host":"a","port":1}'],
      ["db/host", "b.example"],
    ]);
    expect(objectOf(leaves)).toEqual({ db: { host: "b.example", port: 1 } });
    expect(changedKeys(leaves, new Map([["db", "{}"]]))).toEqual(["db", "db/host"]);
    expect(() => leavesOf({ a: () => 1 })).toThrow(TypeError);
    expect(() => leavesOf(7)).toThrow(TypeError);
  });
});

describe("leaves that people wrote by hand", () => {
  const schema = z.object({
    text: z.string().optional(),
    number: z.number().max(99).optional(),
    flag: z.boolean().optional(),
    list: z.array(z.string()).optional(),
    db: z.object({ host: z.string(), port: z.number() }).optional(),
  });

  it.each([
    ["text", "123", "123"],
    ["text", "1.10", "1.10"],
    ["text", "12345678901234567890", "12345678901234567890"],
    ["text", "true", "true"],
    ["text", "null", "null"],
    ["text", '{"a":1}', '{"a":1}'],
    ["text", '"123"', "123"],
    ["text", "0123", "0123"],
    ["number", '"12"', 12],
    ["number", " 12\n", 12],
    ["flag", '"false"', false],
    ["list", '["a"]', ["a"]],
  ])("are read as the schema says: %s %s", async (key, stored, value) => {
    const reading = await readLeaves(schema, new Map([[key, stored]]));
    expect(reading).toMatchObject({ fits: true, value: { [key]: value }, issues: [] });
  });

  it("are read so inside of a larger leaf, too", async () => {
    const leaves = new Map([["db", '{"host":1,"port":"2"}']]);
    const value = { db: { host: "1", port: 2 } };
    expect(await readLeaves(schema, leaves)).toMatchObject({ fits: true, value });
  });

  it("are refused for what is wrong with them as they were meant", async () => {
    const leaves = new Map([
      ["number", "100"],
      ["text", "7"],
      ["list", '["a",1,2]'],
    ]);
    const reading = await readLeaves(schema, leaves);
    expect(reading.fits).toBe(false);
    expect(reading.issues.map(({ path, key }) => [path, key])).toEqual([
      ["number", "number"],
      ["list[1]", "list"],
      ["list[2]", "list"],
    ]);
    expect(reading.issues[0]?.message).toContain("99");
  });

  it("keep the earlier value of what cannot be read, and of nothing else", async () => {
    const earlier = { number: 1, text: "a", db: { host: "h", port: 5 } };
    const leaves = new Map([
      ["number", "many"],
      ["flag", "maybe"],
      ["text", "b"],
      ["db/host", "i"],
    ]);
    const reading = await readLeaves(schema, leaves, earlier);
    expect(reading).toMatchObject({ fits: true, value: { text: "b", db: { host: "i", port: 5 } } });
    expect(reading).toHaveProperty("value.number", 1);
    expect(reading).not.toHaveProperty("value.flag");
    expect(reading.issues.map(({ key }) => key).sort()).toEqual(["db/port", "flag", "number"]);
  });

  it("leave all as it was when no single field is to blame", async () => {
    const span = schema.refine(({ number = 0, list = [] }) => list.length <= number);
    const leaves = new Map([["list", '["a","b"]']]);
    expect(await readLeaves(span, leaves, { number: 1 })).toMatchObject({ fits: false });
  });
});

describe("a live configuration", () => {
  it("has defaults, follows what is put by hand, and tells what changed", async () => {
    await using config = await shop.open(store, "shop/");
    expect(config.value).toEqual({ port: 8080, db: { host: "localhost", replicas: [] } });
    expectTypeOf(config.value.db.replicas).toEqualTypeOf<string[]>();
    expect(Object.isFrozen(config.value.db)).toBe(true);
    const changes: ConfigChange<{ readonly port: number }>[] = [];
    config.onChange((change) => changes.push(change));
    await config.reached((await store.put("shop/db/host", "db.example")).revision);
    const { revision } = await store.put("shop/port", "9090");
    await config.reached(revision);
    expect(config.value).toEqual({ port: 9090, db: { host: "db.example", replicas: [] } });
    expect(config.revision).toBe(revision);
    expect(changes.map(({ keys, value, before }) => [keys, before.port, value.port])).toEqual([
      [["db/host"], 8080, 8080],
      [["port"], 8080, 9090],
    ]);
  });

  it("keeps the last good value, and names the path of what is wrong", async () => {
    await store.put("bad/port", "1");
    await using config = await shop.open(store, "bad/");
    const problems: InvalidConfigError[] = [];
    config.onProblem((problem) => problems.push(problem));
    await config.reached((await store.put("bad/port", "many")).revision);
    expect(config.value.port).toBe(1);
    expect(config.problem?.issues[0]).toMatchObject({ path: "port", key: "port" });
    expect(config.problem?.message).toContain('"bad/" is invalid: port: ');
    expect(problems).toEqual([config.problem]);
    await expect(shop.open(store, "bad/")).rejects.toThrow(InvalidConfigError);
    await config.reached((await store.put("bad/port", "2")).revision);
    expect([config.problem, config.value.port]).toEqual([undefined, 2]);
  });

  it("follows other fields while one cannot be read, and warns when nobody listens", async () => {
    const warnings: string[] = [];
    const hear = ({ message }: Error): void => void warnings.push(message);
    process.on("warning", hear);
    await using config = await shop.open(store, "part/");
    await config.update(() => ({ port: 1, note: "a" }));
    await config.reached((await store.put("part/empty", "")).revision);
    const keys: string[] = [];
    config.onChange((change) => keys.push(...change.keys));
    await store.put("part/port", "many");
    await config.reached((await store.put("part/note", "123")).revision);
    expect(config.value).toMatchObject({ port: 1, note: "123" });
    expect(config.problem?.issues).toMatchObject([{ path: "port", key: "port" }]);
    await expect.poll(() => warnings.length).toBeGreaterThan(0);
    process.off("warning", hear);
    expect(warnings).toEqual([
      expect.stringMatching(/"part\/" is invalid: port: .*last valid value/),
    ]);
    await config.update((draft) => {
      expect(draft.note).toBe("123");
      draft.port = 2;
    });
    expect([config.problem, config.value.port, keys]).toEqual([undefined, 2, ["note", "port"]]);
    expect((await store.get("part/note"))?.value).toBe("123");
    expect((await store.get("part/empty"))?.value).toBe("");
  });

  it("changes what differs, checked, and all at once", async () => {
    await using config = await shop.open(store, "update/");
    const first = await config.update((draft) => {
      draft.port = 1;
      draft.db = { host: "a", replicas: ["b", "c"] };
    });
    expect(config.value).toEqual({ port: 1, db: { host: "a", replicas: ["b", "c"] } });
    expect((await store.get("update/db/replicas"))?.value).toBe('["b","c"]');
    expect((await store.get("update/port"))?.modRevision).toBe(first.revision);
    const refused = config.update((draft) => {
      draft.port = 70_000;
    });
    await expect(refused).rejects.toThrow(/port: /);
    expect((await store.get("update/port"))?.value).toBe("1");
    const returned = await config.update(() => ({ port: 2 }));
    expect(config.value).toEqual({ port: 2, db: { host: "localhost", replicas: [] } });
    expect(await config.update(() => ({ port: 2 }))).toEqual(returned);
  });

  it("goes back to a revision, and shows the past", async () => {
    await using config = await shop.open(store, "past/");
    const { revision } = await config.update(() => ({ port: 1, note: "then" }));
    await config.update(() => ({ port: 2, db: { host: "b" } }));
    expect((await config.at(revision)).note).toBe("then");
    await config.rollback(revision);
    expect(config.value).toMatchObject({ port: 1, note: "then", db: { host: "localhost" } });
    await store.client.compact({ revision: (await store.put("x", "x")).revision });
    await expect(config.rollback(revision)).rejects.toThrow(CompactedError);
  });

  it("keeps its value while the store is away", async () => {
    await using config = await shop.open(store, "away/");
    await config.update(() => ({ port: 7 }));
    await Promise.all(cluster.members.map((member) => member.kill()));
    expect(config.value.port).toBe(7);
    await Promise.all(cluster.members.map((member) => member.start()));
    await config.update(() => ({ port: 8 }));
    expect(config.value.port).toBe(8);
  });

  it("changes what somebody else changes at each attempt, once they pause", async () => {
    let changes = 0;
    const busy = defineConfig({
      "~standard": {
        version: 1,
        vendor: "test",
        types: undefined as { input: { port?: number }; output: { port?: number } } | undefined,
        validate: async (value: unknown) => {
          // Between what an update was made for and its write.
          if ((value as { port?: number }).port === 7 && changes < 60) {
            await store.put("busy/port", String(1_000 + changes++));
          }
          return { value: value as { port?: number } };
        },
      },
    });
    await using config = await busy.open(store, "busy/");
    await config.update(() => ({ port: 7 }));
    expect(config.value).toEqual({ port: 7 });
    expect(changes).toBe(60);
  });

  it("loses no update of several processes, under faults", async () => {
    const counters = defineConfig(z.record(z.string(), z.number()));
    await underFaults(cluster, { durationMs: 6_000 }, async (over) => {
      const tried = new Map<string, number>();
      const done = new Map<string, number>();
      const count = async (name: string): Promise<void> => {
        await using own = new Quorate({ endpoints: cluster.endpoints });
        await using config = await counters.open(own, "chaos/");
        for (let i = 1; !over.aborted || !done.has(name); i++) {
          tried.set(name, i);
          try {
            await config.update((draft) => {
              draft[name] = i;
              // One key that all change: they are in each other's way.
              draft["sum"] = Object.entries(draft)
                .filter(([each]) => each !== "sum")
                .reduce((sum, [, value]) => sum + value, 0);
            });
            done.set(name, i);
          } catch (error) {
            // Whether it took place is not known; the next one stands over it.
            expect(error instanceof ClientError && error.uncertain, String(error)).toBe(true);
          }
        }
      };
      await Promise.all([count("a"), count("b"), count("c")]);
      await using config = await counters.open(store, "chaos/");
      const { sum, ...counts } = config.value;
      expect(Object.keys(counts).sort()).toEqual(["a", "b", "c"]);
      for (const [name, value] of Object.entries(counts)) {
        expect(value).toBeGreaterThanOrEqual(done.get(name) ?? 0);
        expect(value).toBeLessThanOrEqual(tried.get(name) ?? 0);
      }
      expect(sum).toBe(Object.values(counts).reduce((total, value) => total + value, 0));
    });
  });
});

it("two updates cannot delete what is only valid while one of them stays", async () => {
  const duty = defineConfig(
    z.record(z.string(), z.boolean()).refine((regions) => Object.keys(regions).length > 0),
  );
  await store.put("duty/east", "true");
  await store.put("duty/west", "true");
  await using config = await duty.open(store, "duty/");
  const updates = ["east", "west"].map((region) =>
    config.update((draft) => void Reflect.deleteProperty(draft, region)),
  );
  const refused = (await Promise.allSettled(updates)).filter((each) => each.status === "rejected");
  expect(refused.map(({ reason }) => reason)).toEqual([expect.any(InvalidConfigError)]);
  expect((await store.range({ prefix: "duty/" }).list()).entries).toHaveLength(1);
});

it.each([
  [200, 128],
  [20, 8],
])(
  "updates one of %i leaves where a transaction takes %i conditions",
  async (length, txnOpsMax) => {
    const server = await startServer({ ...configOf({ memory: true }), txnOpsMax }, silentLogger);
    onTestFinished(() => server.stop());
    await using own = new Quorate({ endpoints: server.clientUrls });
    await Promise.all(Array.from({ length }, (_, at) => own.put(`many/${at}`, "1")));
    await using config = await defineConfig(z.record(z.string(), z.number())).open(own, "many/");
    await config.update((draft) => ({ ...draft, 7: 2 }));
    expect(await own.get("many/7")).toMatchObject({ value: "2" });
  },
);

it("a change that the view has already is made all the same where the view is behind", async () => {
  await using own = new Quorate({ endpoints: cluster.endpoints });
  await store.put("behind/port", "80");
  const config = await shop.open(own, "behind/");
  // The view cannot know of it before `update` has begun: only then is it written.
  const range = own.client.range.bind(own.client);
  vi.spyOn(own.client, "range").mockImplementation(async (request, call) => {
    if (request.countOnly !== true && request.keysOnly !== true) {
      vi.restoreAllMocks();
      await store.put("behind/port", "81");
    }
    return range(request, call);
  });
  await config.update((draft) => ({ ...draft, port: 80 }));
  expect(await store.get("behind/port")).toMatchObject({ value: "80", version: 3 });
});

it("an update of a large configuration notices that another has deleted a leaf", async () => {
  await Promise.all(Array.from({ length: 130 }, (_, i) => store.put(`large/n${i}`, "1")));
  const definition = defineConfig(z.record(z.string(), z.number()));
  await using one = await definition.open(store, "large/");
  await using other = await definition.open(store, "large/");
  const txn = store.client.txn.bind(store.client);
  const spy = vi.spyOn(store.client, "txn").mockImplementationOnce(async (request, call) => {
    await other.update((draft) => {
      delete draft["n99"];
    });
    return txn(request, call);
  });
  await one.update((draft) => {
    draft["count"] = Object.keys(draft).length;
  });
  spy.mockRestore();
  expect(one.value["count"]).toBe(129);
});
