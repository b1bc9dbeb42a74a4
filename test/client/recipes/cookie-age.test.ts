// A session lives as long as its cookie says now, in Express and in Fastify.

import { once } from "node:events";
import type { AddressInfo } from "node:net";
import fastifyCookie from "@fastify/cookie";
import fastifySession from "@fastify/session";
import express from "express";
import session from "express-session";
import Fastify from "fastify";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  expressSessionStore,
  fastifySessionStore,
  Sessions,
} from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

const secret = "a secret of more than thirty-two characters";
const monthSeconds = 30 * 86_400;
let node: TestMember;
let store: Quorate;
let apps = 0;

beforeAll(async () => {
  node = await startTestNode();
  store = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  store.close();
  await node[Symbol.asyncDispose]();
});

/** The time to live of the only session below `prefix`; 0 if there is none. */
async function ttlBelow(prefix: string): Promise<number> {
  const id = (await store.range({ prefix }).first())?.leaseId;
  return id === undefined ? 0 : (await store.client.leaseTimeToLive({ id })).grantedTtl;
}

/** A visitor with a session of 30 days. `?during=PATH` visits that path within the request. */
async function visitExpress() {
  const prefix = `app${++apps}/`;
  const app = express();
  app.use(
    session({
      store: expressSessionStore(session.Store, new Sessions(store, { prefix })),
      ...{ secret, resave: false, saveUninitialized: false },
      cookie: { maxAge: monthSeconds * 1000 },
    }),
  );
  app.get("/out", (request, response) => request.session.destroy(() => response.end()));
  app.get("/", async (request, response) => {
    const { user, seconds, during } = request.query;
    if (typeof during === "string") {
      await visit(during);
    }
    Object.assign(request.session, user === undefined ? {} : { user });
    if (seconds !== undefined) {
      const age = seconds === "none" ? { expires: false } : { maxAge: Number(seconds) * 1000 };
      Object.assign(request.session.cookie, age);
    }
    response.end("user" in request.session ? String(request.session.user) : "nobody");
  });
  const server = app.listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  let cookie = "";
  // Like a thief, it keeps the cookie whatever its age.
  async function visit(path: string): Promise<string> {
    const { port } = server.address() as AddressInfo;
    const reply = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { cookie } });
    cookie ||= reply.headers.getSetCookie()[0]?.split(";")[0] ?? "";
    return await reply.text();
  }
  await visit("/?user=guest");
  return { visit, ttl: () => ttlBelow(prefix) };
}

describe("express-session", () => {
  it("logs out when the cookie that was shortened at login has ended", async () => {
    const { visit, ttl } = await visitExpress();
    expect(await ttl()).toBe(monthSeconds);
    await visit("/?user=ada&seconds=2");
    await expect.poll(ttl).toBe(0);
    expect(await visit("/")).toBe("nobody");
  });

  it.each([
    ["60", 60],
    [String(2 * monthSeconds), 2 * monthSeconds],
    ["none", 86_400],
    ["0", 0],
  ])("keeps the age %s, though nothing else changes", async (seconds, expected) => {
    const { visit, ttl } = await visitExpress();
    await visit(`/?seconds=${seconds}`);
    expect(await ttl()).toBe(expected);
    await visit("/");
    expect(await ttl()).toBe(expected);
  });

  it.each([60, 2 * monthSeconds])("lets no earlier request undo the age %d", async (seconds) => {
    const { visit, ttl } = await visitExpress();
    await visit(`/?during=${encodeURIComponent(`/?user=ada&seconds=${seconds}`)}`);
    expect([await ttl(), await visit("/")]).toEqual([seconds, "ada"]);
  });

  it("lets no earlier request undo a logout", async () => {
    const { visit } = await visitExpress();
    await visit("/?during=/out&user=ada");
    expect(await visit("/")).toBe("nobody");
  });
});

it.each([60, 2 * monthSeconds])("@fastify/session keeps the age %d", async (seconds) => {
  const prefix = `app${++apps}/`;
  const app = Fastify();
  onTestFinished(() => app.close());
  await app.register(fastifyCookie);
  await app.register(fastifySession, {
    store: fastifySessionStore(new Sessions(store, { prefix })),
    secret,
    cookie: { secure: false, maxAge: monthSeconds * 1000 },
  });
  app.get("/", () => "");
  app.get("/in", ({ session }) => String(session.options({ maxAge: seconds * 1000 })));
  const cookies = { sessionId: (await app.inject("/")).cookies[0]?.value ?? "" };
  for (const url of ["/in", "/"]) {
    await app.inject({ url, cookies });
    // Less the time that the request has taken.
    expect(await ttlBelow(prefix)).toBeGreaterThan(seconds / 2);
    expect(await ttlBelow(prefix)).toBeLessThanOrEqual(seconds);
  }
});
