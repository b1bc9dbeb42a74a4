// Sessions: none lost and none too long, whoever leads; express-session and @fastify/session on
// them.

import type { AddressInfo } from "node:net";
import { once } from "node:events";
import { createServer } from "node:http";
import { promisify } from "node:util";
import fastifyCookie from "@fastify/cookie";
import fastifySession from "@fastify/session";
import express from "express";
import session from "express-session";
import Fastify from "fastify";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { DeadlineExceededError } from "../../../src/client/transport/index.ts";
import {
  expressSessionStore,
  fastifySessionStore,
  Sessions,
} from "../../../src/client/recipes/index.ts";
import { Quorate, schema } from "../../../src/client/sdk/index.ts";
import type { TestCluster } from "../../../src/testing/index.ts";
import { threeMembers, underFaults } from "./chaos.ts";

declare module "express-session" {
  interface SessionData {
    views: number;
  }
}

declare module "fastify" {
  interface Session {
    views?: number;
  }
}

const patient = { timeout: 20_000 };
const secret = "a secret of more than thirty-two characters";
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

describe("sessions", () => {
  it("are set, read, replaced, touched and destroyed", async () => {
    const sessions = new Sessions<{ user: string }>(store, { prefix: "plain/" });
    expect(await sessions.get("s1")).toBeUndefined();
    expect(await sessions.touch("s1")).toBe(false);
    await sessions.set("s1", { user: "ada" });
    expect(await sessions.get("s1")).toEqual({ user: "ada" });
    const before = await store.get("plain/s1");
    await sessions.set("s1", { user: "grace" });
    const after = await store.get("plain/s1");
    // The same lease: no session leaves one behind with each change.
    expect(after?.leaseId).toBe(before?.leaseId);
    expect(await sessions.touch("s1")).toBe(true);
    expect((await store.get("plain/s1"))?.modRevision).toBe(after?.modRevision);
    expect(await sessions.count()).toBe(1);
    expect(await sessions.destroy("s1")).toBe(true);
    expect(await sessions.destroy("s1")).toBe(false);
    expect(await sessions.get("s1")).toBeUndefined();
  });

  it("end when their time is over, on every member, and not while they are touched", async () => {
    const sessions = new Sessions<string>(store, { prefix: "short/", ttlSeconds: 4 });
    await sessions.set("quiet", "x");
    await sessions.set("touched", "x");
    const end = performance.now() + 8_000;
    while (performance.now() < end) {
      expect(await sessions.touch("touched")).toBe(true);
      await new Promise((resolve) => setTimeout(resolve, 300));
    }
    for (const { endpoint } of cluster.members) {
      await using own = new Quorate({ endpoints: [endpoint] });
      const theirs = new Sessions<string>(own, { prefix: "short/" });
      expect(await theirs.get("quiet")).toBeUndefined();
      expect(await theirs.get("touched")).toBe("x");
    }
  });

  it("get the time to live that is asked for, and else keep theirs", async () => {
    const sessions = new Sessions<string>(store, { prefix: "moved/" });
    const leaseOf = async (): Promise<bigint> => (await store.get("moved/s"))?.leaseId ?? 0n;
    const granted = async (id?: bigint): Promise<number> =>
      (await store.client.leaseTimeToLive({ id: id ?? (await leaseOf()) })).grantedTtl;
    await sessions.set("s", "guest", 60);
    await sessions.set("s", "guest");
    const first = await leaseOf();
    expect(await granted()).toBe(60);
    await sessions.set("s", "ada", 3_600);
    expect([await granted(), await granted(first)]).toEqual([3_600, 0]);
    expect([await sessions.update("s", (name) => `${name}!`, 120), await granted()]).toEqual([
      true,
      120,
    ]);
    expect([await sessions.update("s", () => undefined, 7_200), await granted()]).toEqual([
      false,
      120,
    ]);
    expect(await sessions.get("s")).toBe("ada!");
    await sessions.setAndExtend("s", "bob", 60);
    expect([await sessions.get("s"), await granted()]).toEqual(["bob", 120]);
    expect([await sessions.extend("s", 7_200), await granted()]).toEqual([true, 7_200]);
  });

  it("stay destroyed, whichever of that and a longer time to live comes between", async () => {
    const sessions = new Sessions<string>(store, { prefix: "raced/" });
    const { client } = store;
    const [grant, revoke] = [client.leaseGrant.bind(client), client.leaseRevoke.bind(client)];
    onTestFinished(() => void vi.restoreAllMocks());
    await sessions.set("s", "guest", 60);
    vi.spyOn(client, "leaseRevoke").mockImplementationOnce(async (id, call) => {
      await sessions.set("s", "guest", 600);
      return revoke(id, call);
    });
    expect([await sessions.destroy("s"), await sessions.get("s")]).toEqual([true, undefined]);
    await sessions.set("s", "guest", 60);
    vi.spyOn(client, "leaseGrant").mockImplementationOnce(async (request, call) => {
      expect([await sessions.get("s"), await sessions.destroy("s")]).toEqual(["guest", true]);
      return grant(request, call);
    });
    await sessions.set("s", "ada", 600, { onlyExisting: true });
    expect(await sessions.get("s")).toBeUndefined();
  });

  it("of express-session are stored by the `set` of a subclass", async () => {
    class Marked extends Sessions {
      override set(id: string, data: Record<string, unknown>, ttlSeconds?: number): Promise<void> {
        return super.set(id, { ...data, mark: 1 }, ttlSeconds);
      }
    }
    const sessions = new Marked(store, { prefix: "marked/" });
    const kept = expressSessionStore(session.Store, sessions);
    await new Promise((resolve) => kept.set("s", { cookie: { originalMaxAge: 60_000 } }, resolve));
    expect(await sessions.get("s")).toMatchObject({ mark: 1 });
  });

  it("of express-session follow the age of their cookie", async () => {
    const kept = expressSessionStore(session.Store, new Sessions(store, { prefix: "aged/" }));
    const granted: number[] = [];
    for (const [method, originalMaxAge] of [
      ["set", 60_000],
      ["set", 120_000],
      ["touch", 180_000],
      ["touch", 60_000],
      ["set", 30_000],
      ["touch", null],
    ] as const) {
      const data = { cookie: { originalMaxAge } };
      await new Promise((resolve) => kept[method]("s", data, resolve));
      const id = (await store.get("aged/s"))?.leaseId ?? 0n;
      granted.push((await store.client.leaseTimeToLive({ id })).grantedTtl);
    }
    expect(granted).toEqual([60, 120, 180, 60, 30, 86_400]);
  });

  it("refuse data that does not fit their schema", async () => {
    const codec = schema(z.object({ user: z.string() }));
    const sessions = new Sessions(store, { prefix: "typed/", codec });
    await sessions.set("s", { user: "ada" });
    await expect(sessions.set("s", { user: 5 } as never)).rejects.toThrow("user");
    expect((await sessions.get("s"))?.user).toBe("ada");
  });

  it("are extended as they are stored, whatever their schema makes of that", async () => {
    const untyped = new Sessions(store, { prefix: "changed/", ttlSeconds: 60 });
    const codec = schema(z.object({ user: z.string() }));
    const sessions = new Sessions(store, { prefix: "changed/", codec });
    await untyped.set("s", { name: "ada" });
    expect(await sessions.extend("s", 120)).toBe(true);
    expect(await untyped.get("s")).toEqual({ name: "ada" });
    await sessions.setAndExtend("s", { user: "ada" }, 180);
    expect(await sessions.get("s")).toEqual({ user: "ada" });
  });

  it("lose nothing that was set, under faults", async () => {
    // The faults leave it little time: one call may need many attempts.
    const sessions = new Sessions<number>(store, {
      prefix: "chaos/",
      ttlSeconds: 60,
      patienceMs: 60_000,
    });
    const set = new Map<string, number>();
    const enough = (): boolean => [...set.values()].filter((count) => count > 5).length === 3;
    await underFaults(cluster, { durationMs: 5_000, enough }, async (over) => {
      const server = async (id: string): Promise<void> => {
        for (let i = 1; !over.aborted; i++) {
          await sessions.set(id, i);
          set.set(id, i);
          expect(await sessions.get(id)).toBe(i);
          expect(await sessions.touch(id)).toBe(true);
        }
      };
      await Promise.all(["a", "b", "c"].map(server));
      expect(enough()).toBe(true);
    });
    for (const [id, count] of set) {
      expect(await sessions.get(id)).toBe(count);
    }
    const leases = await store.client.leases();
    const kept = await store.range({ prefix: "chaos/" }).list();
    expect(new Set(kept.entries.map(({ leaseId }) => leaseId)).size).toBe(3);
    expect(leases.leases.length).toBeGreaterThanOrEqual(3);
  }, 120_000);
});

/** Asks with the cookie that it got before; resolves with the body. */
class Browser {
  readonly #url: string;
  #cookie = "";

  constructor(url: string) {
    this.#url = url;
  }

  async get(path: string): Promise<string> {
    const reply = await fetch(this.#url + path, { headers: { cookie: this.#cookie } });
    const [cookie] = reply.headers.getSetCookie();
    this.#cookie = cookie?.split(";")[0] ?? this.#cookie;
    return reply.text();
  }
}

describe("express-session", () => {
  it("keeps its sessions here, for all servers", async () => {
    const sessions = new Sessions(store, { prefix: "express/" });
    const serve = async (): Promise<{ url: string; close: () => void }> => {
      const app = express();
      app.use(
        session({
          store: expressSessionStore(session.Store, sessions),
          secret,
          resave: false,
          saveUninitialized: false,
          cookie: { maxAge: 8_000 },
        }),
      );
      app.get("/", (request, response) => {
        request.session.views = (request.session.views ?? 0) + 1;
        response.end(String(request.session.views));
      });
      app.get("/look", (request, response) => {
        response.end(String(request.session.views ?? "none"));
      });
      app.get("/new", (request, response) => {
        request.session.regenerate((error) => response.end(String(error ?? "renewed")));
      });
      app.get("/out", (request, response) => {
        request.session.destroy((error) => response.end(String(error ?? "gone")));
      });
      const server = createServer(app).listen(0, "127.0.0.1");
      await once(server, "listening");
      const { port } = server.address() as AddressInfo;
      return { url: `http://127.0.0.1:${port}`, close: () => server.close() };
    };
    const [first, second] = [await serve(), await serve()];
    try {
      const browser = new Browser(first.url);
      expect(await browser.get("/")).toBe("1");
      expect(await browser.get("/")).toBe("2");
      await cluster.killLeader().then((member) => member.start());
      expect(await browser.get("/")).toBe("3");
      expect(await sessions.count()).toBe(1);
      expect(await browser.get("/new")).toBe("renewed");
      expect(await browser.get("/look")).toBe("none");
      expect(await browser.get("/")).toBe("1");
      // The cookie's age is the session's.
      await expect.poll(() => sessions.count(), patient).toBe(0);
      expect(await browser.get("/look")).toBe("none");
      expect(await browser.get("/")).toBe("1");
      expect(await browser.get("/out")).toBe("gone");
      await expect.poll(() => sessions.count(), patient).toBe(0);
      expect(await new Browser(second.url).get("/look")).toBe("none");
    } finally {
      first.close();
      second.close();
    }
  }, 60_000);
});

describe("@fastify/session", () => {
  it("keeps its sessions here, for all servers", async () => {
    const sessions = new Sessions(store, { prefix: "fastify/" });
    const serve = async (): Promise<ReturnType<typeof Fastify>> => {
      const app = Fastify();
      await app.register(fastifyCookie);
      await app.register(fastifySession, {
        store: fastifySessionStore(sessions),
        secret,
        saveUninitialized: false,
        cookie: { secure: false, maxAge: 60_000 },
      });
      app.get("/", (request) => {
        request.session.views = (request.session.views ?? 0) + 1;
        return String(request.session.views);
      });
      app.get("/out", async (request) => {
        await request.session.destroy();
        return "gone";
      });
      return app;
    };
    const [first, second] = [await serve(), await serve()];
    const begun = await first.inject("/");
    expect(begun.body).toBe("1");
    const [{ name, value } = { name: "", value: "" }] = begun.cookies;
    const cookies = { [name]: value };
    expect((await second.inject({ url: "/", cookies })).body).toBe("2");
    await cluster.killLeader().then((member) => member.start());
    expect((await first.inject({ url: "/", cookies })).body).toBe("3");
    expect(await sessions.count()).toBe(1);
    expect((await second.inject({ url: "/out", cookies })).body).toBe("gone");
    await expect.poll(() => sessions.count(), patient).toBe(0);
    expect((await first.inject({ url: "/", cookies })).body).toBe("1");
    await Promise.all([first.close(), second.close()]);
  }, 60_000);

  /** A server whose route /slow changes the session after `meanwhile` has run. */
  async function serveLogins(prefix: string, meanwhile = async (): Promise<unknown> => undefined) {
    const sessions = new Sessions(store, { prefix });
    const app = Fastify();
    onTestFinished(() => app.close());
    await app.register(fastifyCookie);
    const cookie = { secure: false, maxAge: 60_000 };
    await app.register(fastifySession, {
      store: fastifySessionStore(sessions),
      secret,
      cookie,
      saveUninitialized: false,
    });
    app.get("/", ({ session }) => String((session.views = (session.views ?? 0) + 1)));
    app.get("/in", async (request) => {
      await request.session.regenerate();
      request.session.views = 100;
      request.session.options({ maxAge: 600_000 });
      return "in";
    });
    app.get("/out", ({ session }) => session.destroy().then(() => "out"));
    app.get("/slow", async ({ session }) => {
      await meanwhile();
      session.views = 50;
      return "slow";
    });
    const visit = async (url: string, cookie = "") => {
      const { body, cookies } = await app.inject({ url, cookies: { sessionId: cookie } });
      return { body, cookie: cookies.at(-1)?.value ?? "" };
    };
    return { sessions, visit };
  }

  it("lets no earlier request undo a logout", async () => {
    const { sessions, visit } = await serveLogins("logout/", () => visit("/out", cookie));
    const { cookie }: { cookie: string } = await visit("/");
    expect(await visit("/slow", cookie)).toEqual({ body: "slow", cookie: "" });
    expect(await sessions.count()).toBe(0);
  });

  it("lets no earlier request undo a login, which lives as long as its cookie", async () => {
    let login = "";
    const { visit } = await serveLogins("login/", async () => {
      login = (await visit("/in", cookie)).cookie;
    });
    const { cookie }: { cookie: string } = await visit("/");
    expect(await visit("/slow", cookie)).toEqual({ body: "slow", cookie: "" });
    const { leaseId = 0n } = (await store.range({ prefix: "login/" }).first()) ?? {};
    expect((await store.client.leaseTimeToLive({ id: leaseId })).grantedTtl).toBe(600);
    expect([(await visit("/", login)).body, (await visit("/", cookie)).body]).toEqual(["101", "1"]);
  });

  it("logs in though the answer to the new generation's write is lost", async () => {
    const { visit } = await serveLogins("lost/");
    const { cookie } = await visit("/");
    const txn = store.client.txn.bind(store.client);
    onTestFinished(() => void vi.restoreAllMocks());
    const lost = vi.spyOn(store.client, "txn").mockImplementationOnce(async (request, call) => {
      await txn(request, call);
      throw new DeadlineExceededError("the answer was lost");
    });
    const login = await visit("/in", cookie);
    expect(lost).toHaveBeenCalled();
    expect([login.body, (await visit("/", login.cookie)).body]).toEqual(["in", "101"]);
  });

  it("takes the id for the generation of a session without one", async () => {
    const sessions = new Sessions(store, { prefix: "earlier/" });
    const compareAndSet = promisify(fastifySessionStore(sessions).compareAndSet);
    await sessions.set("s", { views: 1 });
    await expect(compareAndSet("s", "other", { views: 2 })).rejects.toMatchObject({
      code: "ENOENT",
    });
    await compareAndSet("s", "s", { views: 3 });
    expect(await sessions.get("s")).toEqual({ views: 3 });
  });
});
