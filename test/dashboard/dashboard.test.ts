import { readdirSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nobody, silentLogger } from "../../src/base/index.ts";
import { createHttpFrontEnd, type HttpFrontEnd } from "../../src/server/http/routes.ts";
import { Inspection } from "../../src/protocols/redis/index.ts";
import { makeWorld } from "../protocols/etcd/harness.ts";
import { replyMemory } from "../protocols/etcd/gateway/gateway-support.ts";

type DashboardRoutes = typeof import("../../src/dashboard/routes.ts");

const scripts = new URL("../../src/dashboard/browser/", import.meta.url);

function scriptNames(): string[] {
  const names = readdirSync(scripts, { recursive: true, encoding: "utf8" });
  return names.filter((name) => name.endsWith(".ts"));
}

let frontEnd: HttpFrontEnd;
let port: Server;
let base: string;

beforeAll(async () => {
  const world = makeWorld();
  frontEnd = createHttpFrontEnd({
    handle: world.node,
    metrics: world.metrics,
    logger: silentLogger,
    versions: { etcdServer: "3.6.7", etcdCluster: "3.6.0", storage: "3.6.0", quorate: "0.1.0" },
    bodyBytesMax: 1_000,
    gateway: { ...replyMemory(), services: world.api.services, onCallEnd: () => undefined },
    dashboard: {
      handle: world.node,
      callerOf: () => Promise.resolve(nobody),
      signOut: () => Promise.resolve(),
      redis: new Inspection(world.node),
      runRedisCommands: () => Promise.resolve({ replies: [], databaseIndex: 0 }),
      isReadOnly: false,
    },
  });
  frontEnd.server.emit("listening");
  port = createServer((socket) => frontEnd.server.emit("connection", socket));
  await new Promise<void>((resolve) => port.listen(0, "127.0.0.1", resolve));
  base = `http://127.0.0.1:${(port.address() as AddressInfo).port}`;
});

afterAll(async () => {
  frontEnd.close();
  frontEnd.server.close();
  frontEnd.server.closeAllConnections();
  await new Promise((resolve) => port.close(resolve));
});

describe("/dashboard", () => {
  it("is a page that may load and ask this member alone", async () => {
    const response = await fetch(`${base}/dashboard`);
    expect(response.status).toBe(200);
    const header = (name: string): string => response.headers.get(name) ?? "";
    expect(header("content-type")).toBe("text/html; charset=utf-8");
    expect(header("x-content-type-options")).toBe("nosniff");
    expect(header("cache-control")).toBe("no-store");
    const policy = header("content-security-policy").split("; ");
    expect(policy).toContain("default-src 'none'");
    expect(policy).toContain("script-src 'self'");
    expect(policy).toContain("require-trusted-types-for 'script'");
    expect(policy.join()).not.toContain("unsafe");
    const html = await response.text();
    expect(html).toContain("<title>Quorate</title>");
    // What the policy would refuse, or what would need the internet.
    expect(html).not.toMatch(/<style|\sstyle=|\son\w+=|<script(?![^>]* src=)|https?:/);
  });

  it("is found from / and with a slash behind", async () => {
    for (const path of ["/", "/dashboard/"]) {
      const response = await fetch(`${base}${path}`);
      expect([response.url, response.status]).toEqual([`${base}/dashboard`, 200]);
    }
  });

  it("answers HEAD without a body, and nothing that would change it", async () => {
    const head = await fetch(`${base}/dashboard`, { method: "HEAD" });
    expect(head.status).toBe(200);
    expect(Number(head.headers.get("content-length"))).toBeGreaterThan(1_000);
    expect(await head.text()).toBe("");
    const post = await fetch(`${base}/dashboard`, { method: "POST" });
    expect([post.status, post.headers.get("allow")]).toEqual([405, "GET, HEAD"]);
  });

  it("knows no other files", async () => {
    for (const path of [
      "/dashboard/nothing.js",
      "/dashboard/tsconfig.json",
      "/dashboard/..%2froutes.js",
      "/dashboard/constructor",
    ]) {
      const response = await fetch(`${base}${path}`);
      expect([path, response.status]).toEqual([path, 404]);
    }
  });
});

describe("the page's scripts", () => {
  it("are served in one file, as built", async () => {
    const built = new URL("../../dist/dashboard/routes.js", import.meta.url).href;
    const { dashboardReply } = (await import(built)) as DashboardRoutes;
    const types = new Map<string, string>();
    const visit = async (path: string): Promise<void> => {
      const reply = await dashboardReply(path, {
        method: "GET",
      } as Parameters<DashboardRoutes["dashboardReply"]>[1]);
      types.set(path, `${reply?.status} ${reply?.headers[0]?.[1]}`);
      const text = Buffer.from(reply?.body ?? []).toString();
      const targets = path.endsWith(".js") ? /\bfrom ?"([^"]+)"/g : /(?:href|src)="([^#"]+)"/g;
      for (const [, target = ""] of text.matchAll(targets)) {
        const next = new URL(target, `http://member${path}`).pathname;
        if (!types.has(next)) {
          await visit(next);
        }
      }
    };
    await visit("/dashboard");
    expect(Object.fromEntries(types)).toEqual({
      "/dashboard": "200 text/html; charset=utf-8",
      "/dashboard/style.css": "200 text/css; charset=utf-8",
      "/dashboard/icon.svg": "200 image/svg+xml",
      "/dashboard/main.js": "200 text/javascript; charset=utf-8",
    });
  });

  it("put data into the page as text only", () => {
    const sinks = [
      /innerHTML|outerHTML|insertAdjacentHTML|setHTML|srcdoc|DOMParser|createContextualFragment/,
      /document\.write|\beval\b|new Function/,
    ];
    const files = scriptNames();
    const breaches = files.filter((name) =>
      sinks.some((sink) => sink.test(readFileSync(new URL(name, scripts), "utf8"))),
    );
    expect(breaches).toEqual([]);
  });
});
