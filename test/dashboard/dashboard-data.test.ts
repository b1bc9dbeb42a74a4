// The data that a member collects for the dashboard: levels of the key tree, and searches.

import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Caller, nobody, noMember, toLeaseId, utf8 } from "../../src/base/index.ts";
import { PrometheusRegistry } from "../../src/server/metrics/prometheus-registry.ts";
import type { Leases } from "../../src/dashboard/data/replies.ts";
import { DashboardData } from "../../src/dashboard/data/index.ts";
import type { HttpRequest } from "../../src/net/http/reply.ts";
import { Inspection } from "../../src/protocols/redis/index.ts";
import { PermissionType, PutRequest } from "../../src/wire/index.ts";
import { FakeNode } from "../protocols/etcd/fake-node.ts";

const node = new FakeNode();
let caller: Caller = nobody;
const redis = new Inspection(node);
const runRedisCommands = () => Promise.resolve({ replies: [], databaseIndex: 0 });
const signOut = (): Promise<void> => Promise.resolve();
const data = new DashboardData(
  {
    handle: node,
    callerOf: () => Promise.resolve(caller),
    signOut,
    redis,
    runRedisCommands,
    isReadOnly: false,
  },
  new PrometheusRegistry(),
);

interface Answer {
  readonly rows: { key?: string; folder?: string; count?: number; value?: string }[];
  readonly left: number;
  readonly next?: string;
  readonly examined: number;
  readonly code?: number;
}

async function ask(question: string, request: unknown, asked = data): Promise<Answer> {
  const body = typeof request === "string" ? request : JSON.stringify(request);
  const reply = await asked.reply(`/dashboard/data/${question}`, {
    method: "POST",
    header: () => undefined,
    peer: { address: "127.0.0.1:1", certificateCommonName: undefined },
    body: utf8(body),
  } as unknown as HttpRequest);
  return JSON.parse(Buffer.from(reply?.body ?? []).toString()) as Answer;
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

function plain({ rows }: Answer): string[] {
  const text = (bytes = ""): string => Buffer.from(bytes, "base64").toString();
  return rows.map(({ key, folder, count, value }) =>
    key === undefined ? `${text(folder)} ${count}` : `${text(key)}=${text(value)}`,
  );
}

function level(prefix: string, more: object = {}): Promise<Answer> {
  return ask("keys", { prefix: base64(prefix), delimiter: base64("/"), ...more });
}

beforeAll(async () => {
  const numbered = Array.from({ length: 300 }, (_, at) => `many/${String(at).padStart(3, "0")}/x`);
  for (const key of ["a", "b/", "b/1", "b/c/2", "b/c/3", "b:4", "z", "Zeta", ...numbered]) {
    const put = {
      ...PutRequest.decode(new Uint8Array(0)),
      key: utf8(key),
      value: utf8(`<${key}>`),
    };
    await node.propose("put", PutRequest.encode(put));
  }
});

afterAll(() => data.close());

describe("a level of the tree", () => {
  it("has keys with the beginning of their values, and folders with counts", async () => {
    const top = await level("");
    expect(plain(top)).toEqual(["Zeta=<Zeta>", "a=<a>", "b/ 4", "b:4=<b:4>", "many/ 300", "z=<z>"]);
    expect(top.left).toBe(0);
    expect(plain(await level("b/"))).toEqual(["b/=<b/>", "b/1=<b/1>", "b/c/ 2"]);
    expect(plain(await level("b", { delimiter: base64(":") }))).toContain("b: 1");
    expect((await level("", { delimiter: "" })).rows).toHaveLength(308);
  });

  it("comes in pages that miss and repeat nothing", async () => {
    const seen: string[] = [];
    let after: string | undefined = "";
    while (after !== undefined) {
      const page: Answer = await level("many/", { after, limit: 70 });
      seen.push(...plain(page));
      expect(page.left).toBe(300 - seen.length);
      after = page.next;
    }
    expect(seen).toHaveLength(300);
    expect(new Set(seen).size).toBe(300);
  });
});

describe("a search", () => {
  it("finds a part of a key, in any case unless there are capitals", async () => {
    const search = async (text: string): Promise<string[]> => plain(await ask("search", { text }));
    expect(await search("z")).toEqual(["Zeta=<Zeta>", "z=<z>"]);
    expect(await search("Z")).toEqual(["Zeta=<Zeta>"]);
    expect(await search("c/")).toEqual(["b/c/2=<b/c/2>", "b/c/3=<b/c/3>"]);
    expect(await search("nothing")).toEqual([]);
  });

  it("goes on where it stopped", async () => {
    const first = await ask("search", { text: "/x" });
    const last = await ask("search", { text: "/x", after: first.next });
    expect([first.rows.length, last.rows.length]).toEqual([200, 100]);
    expect(new Set([...plain(first), ...plain(last)]).size).toBe(300);
    expect(last.next).toBeUndefined();
  });
});

it("leases are told without a leader too, but for the time that is left", async () => {
  const lease = toLeaseId(7n);
  node.leaseTtls.set(lease, 60);
  const told = (): Promise<unknown> => ask("leases", {});
  expect(await told()).toMatchObject({ leases: [{ id: "7", leftSeconds: 59, keyCount: 0 }] });
  // As long as a new one may take.
  const asked = vi.spyOn(node, "timeToLive").mockReturnValue(new Promise(() => undefined));
  expect(await told()).toEqual({
    leases: [{ id: "7", keyCount: 0, contends: false, keys: [] }],
    count: 1,
    queues: [],
    isWhole: true,
  });
  node.statusOverrides = { leader: noMember };
  await told();
  expect(asked).toHaveBeenCalledTimes(1);
  asked.mockRestore();
  node.statusOverrides = {};
  node.leaseTtls.clear();
});

it("a lock is held by its oldest key, whichever leases are looked at", async () => {
  const locked = new FakeNode();
  const options = {
    handle: locked,
    callerOf: async () => nobody,
    signOut,
    redis,
    runRedisCommands,
    isReadOnly: false,
  };
  const asked = new DashboardData(options, new PrometheusRegistry());
  onTestFinished(() => asked.close());
  const put = async (key: string, lease: bigint, value = ""): Promise<void> => {
    const request = { ...PutRequest.decode(new Uint8Array(0)), key: utf8(key), lease };
    await locked.propose("put", PutRequest.encode({ ...request, value: utf8(value) }));
  };
  // The holder's lease is not among the first 200.
  for (let id = 1n; id <= 255n; id++) {
    locked.leaseTtls.set(toLeaseId(id), 60);
  }
  await put("chief/ff", 255n, "host-1");
  await put("chief/1", 1n, "host-2");
  for (let at = 0; at < 7; at++) {
    await put(`lock${at}/1`, 1n);
  }
  // Nobody waits for this one.
  await put("nightly/fe", 254n);
  await put("session", 1n);
  await put("session/large", 1n, "x".repeat(3_000));
  await put("shop/a", 1n, '{"Addr":"a:1"}');
  const read = async (): Promise<Leases> => (await ask("leases", {}, asked)) as unknown as Leases;
  await expect.poll(read).not.toHaveProperty("mayLackQueues");
  const { leases, queues, isWhole } = await read();
  expect(leases).toHaveLength(200);
  expect(leases[0]).toMatchObject({
    contends: true,
    keys: [{ key: base64("session") }, { value: base64('{"Addr":"a:1"}') }],
  });
  expect(queues.map(({ name, count, holder }) => [atob(name), count, holder?.lease.id])).toEqual([
    ["chief", 2, "255"],
    ...Array.from({ length: 7 }, (_, at) => [`lock${at}`, 1, "1"]),
    ["nightly", 1, "254"],
  ]);
  expect([queues[0]?.holder?.value, isWhole]).toEqual([base64("host-1"), false]);
});

it("a learner offers no changes", async () => {
  node.statusOverrides = { isLearner: true };
  expect(await ask("permissions", {})).toMatchObject({ write: [] });
  node.statusOverrides = {};
});

it("a page for reading alone offers no changes", async () => {
  const options = {
    handle: node,
    callerOf: () => Promise.resolve(nobody),
    signOut,
    redis,
    runRedisCommands,
    isReadOnly: true,
  };
  const readOnly = new DashboardData(options, new PrometheusRegistry());
  expect(await ask("permissions", {}, readOnly)).toMatchObject({
    read: [{ begin: "" }],
    write: [],
  });
  readOnly.close();
  expect(await ask("permissions", {})).toMatchObject({ isOn: false, write: [{ begin: "" }] });
});

it("requests without their form are refused with a reason", async () => {
  for (const [request, message] of [
    ["{", "the request is not JSON"],
    ["[]", "the request is not a JSON object"],
    [{ prefix: 1 }, "prefix is not a text"],
    [{ limit: -1 }, "limit is not a whole number"],
  ] as const) {
    expect(await ask("keys", request)).toEqual({ code: 3, message });
  }
});

it("a user sees what it may read, and counts of that alone", async () => {
  const { auth } = node;
  auth.addUser("root", new Uint8Array(0), false);
  auth.grantRole("root", "root");
  auth.addUser("ann", new Uint8Array(0), false);
  auth.addRole("some");
  const permission = (key: string, rangeEnd: string): void => {
    const bytes = { key: utf8(key), rangeEnd: utf8(rangeEnd) };
    auth.grantPermission("some", { permType: PermissionType.READ, ...bytes });
  };
  permission("b/c/", "b/c0");
  permission("many/010", "many/020");
  permission("z", "");
  auth.grantRole("ann", "some");
  auth.enable();
  caller = { user: "ann", authRevision: auth.revision };
  expect(plain(await level(""))).toEqual(["b/ 2", "many/ 10", "z=<z>"]);
  expect(plain(await level("b/"))).toEqual(["b/c/ 2"]);
  expect(plain(await ask("search", { text: "1" }))).toHaveLength(10);
  caller = nobody;
  expect(await ask("keys", {})).toMatchObject({ code: 3 });
});
