// The dashboard's trash, and the audit trail in its timeline.

import type { Redis } from "ioredis";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestNode, type TestMember } from "../../src/testing/index.ts";
import {
  expectAccessible,
  hasBrowser,
  hostile,
  launchBrowser,
  openPage,
  pressIn,
  signIn,
} from "./browser.ts";
import { addUsers, password, redisClientOf } from "./redis-support.ts";

describe.skipIf(!hasBrowser())("undoing a mistake in the dashboard", { timeout: 90_000 }, () => {
  const complaints: string[] = [];
  let member: TestMember;
  let redis: Redis;
  let browser: Browser;
  let page: Page;

  const shows = (text: string | RegExp): Promise<void> =>
    page.getByText(text).filter({ visible: true }).first().waitFor();
  const open = (place: string) => page.goto(`${member.clientUrl}/dashboard#${place}`);

  beforeAll(async () => {
    [member, browser] = await Promise.all([startTestNode(), launchBrowser()]);
    await addUsers(member.clientUrl);
    redis = redisClientOf(member.clientUrl.replace("//", `//root:${password}@`));
    await redis.mset({ a: "old", b: "old" });
    page = await openPage(browser, `${member.clientUrl}/dashboard#redis?console`, complaints);
    await signIn(page, "root", password);
  }, 120_000);

  afterAll(async () => {
    redis?.disconnect();
    await browser?.close();
    await member?.[Symbol.asyncDispose]();
  });

  it("restores a flush after a second click, and keeps what was written since", async () => {
    await page.getByLabel("Command").fill("FLUSHALL");
    await pressIn(page, "Run");
    await expect.poll(() => redis.dbsize()).toBe(0);
    await redis.set("b", "new");
    await open("trash");
    await shows("2 keys of database 0");
    await shows(/FLUSHALL at .* by root, kept until/);
    await pressIn(page, "Restore");
    await expectAccessible(page);
    expect(await redis.get("a")).toBeNull();
    // A list that fails tells nothing of how far the restore is. It also takes the buttons away,
    // so the outage begins with the restore.
    const outage = { status: 503, json: { code: 14, message: "etcdserver: no leader" } };
    let isDown = false;
    await page.route("**/trash/*", (route) => {
      const isList = route.request().url().endsWith("/list");
      isDown ||= !isList;
      return isDown && isList ? route.fulfill(outage) : route.continue();
    });
    await pressIn(page, "Restore now");
    await expect.poll(() => redis.get("a")).toBe("old");
    await page.waitForResponse("**/trash/list");
    await shows("The trash cannot be shown. No leader.");
    expect(await page.locator("#trash-state").textContent()).toBe("");
    await page.unroute("**/trash/*");
    await shows("Restored 2 keys of database 0.");
    await shows("The trash is empty.");
    expect(await redis.mget("a", "b")).toEqual(["old", "new"]);
  });

  it("shows root who did what, with names as text", async () => {
    await redis.acl("SETUSER", hostile.replaceAll(" ", "/"), ">hidden");
    await open("cluster");
    await shows(/^FLUSHALL by "root" from 127\.0\.0\.1:\d+ through redis$/);
    await shows(/^TrashRestore .*by "root"/);
    await shows(/^ACL SETUSER "<img/);
    expect(await page.content()).not.toContain(">hidden");
    expect(await page.evaluate("window.hit")).toBeUndefined();
  });

  it("shows neither to other users", async () => {
    await redis.flushall();
    await pressIn(page, "Sign out root");
    await signIn(page, "ann", password);
    await open("cluster");
    await shows("This member started");
    await open("trash");
    await shows("The trash cannot be shown. This user may not do that.");
    expect(await page.content()).not.toContain("FLUSHALL");
    expect(complaints).toEqual([]);
  });
});
