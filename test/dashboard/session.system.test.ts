// The dashboard over TLS, and what each of its views does when the session ends.

import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startNode } from "../../src/server/start-node.ts";
import { CertificateFolder } from "../support/certificates.ts";
import { printed } from "../support/control.ts";
import { freePorts } from "../support/ports.ts";
import { hasBrowser, launchBrowser, openPage, pressIn, signIn } from "./browser.ts";
import { addUsers, password, redisClientOf } from "./redis-support.ts";

describe.skipIf(!hasBrowser())("the dashboard over TLS", { timeout: 90_000 }, () => {
  const complaints: string[] = [];
  let folder: CertificateFolder;
  let node: Awaited<ReturnType<typeof startNode>>;
  let plainUrl: string;
  let pageUrl: string;
  let browser: Browser;
  let page: Page;

  const shows = (text: string): Promise<void> =>
    page.getByText(text).filter({ visible: true }).first().waitFor();

  /** As a sign-out in another tab does. */
  async function endSession(): Promise<void> {
    const authorization = (await page.evaluate("sessionStorage['quorate-token']")) as string;
    const request = { method: "POST", headers: { authorization }, body: "{}" };
    expect((await fetch(`${plainUrl}/dashboard/data/sign-out`, request)).status).toBe(200);
    await page.getByLabel("Password").waitFor();
    expect(await page.locator(".view:visible").count()).toBe(0);
  }

  beforeAll(async () => {
    folder = new CertificateFolder();
    const { certFile, keyFile } = folder.authority("ca").leaf("server");
    const [plainPort, securePort] = await freePorts(2);
    plainUrl = `http://127.0.0.1:${plainPort}`;
    const clientUrls = [plainUrl, `https://127.0.0.1:${securePort}`];
    pageUrl = `${clientUrls[1]}/dashboard`;
    [node, browser] = await Promise.all([
      startNode({ memory: true, clientUrls, tls: { client: { certFile, keyFile } } }),
      launchBrowser(),
    ]);
    await printed([`--endpoints=${plainUrl}`, "put", "motd", "value of etcd"]);
    const redis = redisClientOf(plainUrl);
    await redis.set("user:1", "value of Redis").finally(() => redis.disconnect());
    await addUsers(plainUrl);
    page = await openPage(browser, `${pageUrl}#keys/motd`, complaints);
  }, 120_000);

  afterAll(async () => {
    await browser?.close();
    await node?.[Symbol.asyncDispose]();
    folder?.[Symbol.dispose]();
  });

  it("opens a shared address after the sign-in", async () => {
    await signIn(page, "root", password);
    await page.locator("#keys-key").getByText("value of etcd").waitFor();
  });

  it("has room for the state of the cluster beside Sign out at any width", async () => {
    await shows("Healthy");
    for (const width of [390, 761, 800, 1_101, 1_280]) {
      await page.setViewportSize({ width, height: 800 });
      const button = (await page.locator("#sign-out").boundingBox())!;
      for (const part of await page.locator("#summary > :visible").all()) {
        const box = (await part.boundingBox())!;
        const isApart = box.x + box.width <= button.x || box.y >= button.y + button.height;
        expect([width, isApart || box.y + box.height <= button.y]).toEqual([width, true]);
      }
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
    }
  });

  it.each([
    ["keys/motd", "value of etcd"],
    ["redis/0/user:1", "value of Redis"],
    ["tables", "There are no tables to show"],
    ["changes", "Changes appear here"],
    ["leases", "Nobody holds a lock."],
    ["trash", "The trash is empty."],
    ["cluster", "leads, in term"],
    ["users", "May change all keys"],
  ])("hides #%s when the session ends, and goes on there", async (place, text) => {
    await page.goto(`${pageUrl}#${place}`);
    await shows(text);
    await endSession();
    await signIn(page, "root", password);
    await shows(text);
  });

  it("keeps an unsaved edit for the same user, and nothing of the console", async () => {
    await page.goto(`${pageUrl}#redis?console`);
    await page.getByLabel("Command").fill("ECHO confidential");
    await pressIn(page, "Run");
    await shows('"confidential"');
    await page.goto(`${pageUrl}#redis/0/user:1`);
    await pressIn(page, "Edit");
    await page.locator(".editor textarea").fill("unsaved");
    await endSession();
    await signIn(page, "root", password);
    await pressIn(page, "Save");
    await page.locator("#redis-key pre", { hasText: "unsaved" }).waitFor();
    await pressIn(page, "Console");
    await page.getByLabel("Command").waitFor();
    expect(await page.content()).not.toContain("confidential");
  });

  it("leaves the next user no name of a key", async () => {
    await page.goto(`${pageUrl}#keys/motd`);
    await shows("value of etcd");
    await endSession();
    await signIn(page, "ann", password);
    expect([page.url(), await page.content()]).toEqual([
      `${pageUrl}#keys`,
      expect.not.stringContaining("motd"),
    ]);
  });

  it("breaks no rule of its own policy", () => {
    expect(complaints).toEqual([]);
  });
});
