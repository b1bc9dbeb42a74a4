// The dashboard's Redis view in a browser: searches, large collections, edits and the console.

import type { Redis } from "ioredis";
import type { Browser, Locator, Page } from "playwright-core";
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
import { addUsers, numbered, password, redisClientOf } from "./redis-support.ts";

describe.skipIf(!hasBrowser())("the dashboard's Redis view", { timeout: 90_000 }, () => {
  const complaints: string[] = [];
  let member: TestMember;
  let redis: Redis;
  let browser: Browser;
  let page: Page;

  const panel = (): Locator => page.locator("#redis-key");
  const press = (name: string): Promise<void> => pressIn(panel(), name);
  const shows = (text: string | RegExp): Promise<void> => panel().getByText(text).first().waitFor();
  const editor = (): Locator => panel().locator(".editor textarea");
  const names = (): Promise<string[]> => page.locator("#redis-keys .name").allTextContents();
  const rows = (): Locator => panel().locator(".elements tbody tr");
  const row = (text: string): Locator =>
    rows().filter({ has: page.getByText(text, { exact: true }) });
  const column = (at: number): Promise<string[]> =>
    rows().locator(`td:nth-child(${at})`).allTextContents();
  const first = async (at: number): Promise<string | undefined> => (await column(at))[0];

  async function open(key: string): Promise<void> {
    await page.goto(`${member.clientUrl}/dashboard#redis/0/${key}`);
    await panel().locator("h2", { hasText: key }).waitFor();
  }

  async function save(value: string): Promise<void> {
    await editor().fill(value);
    await press("Save");
    await editor().waitFor({ state: "detached" });
  }

  beforeAll(async () => {
    [member, browser] = await Promise.all([startTestNode(), launchBrowser()]);
    redis = redisClientOf(member.clientUrl);
    await redis.mset(
      [...numbered("user:", 20_000), ...numbered("big:", 5)].flatMap((k) => [k, "x"]),
    );
    page = await openPage(browser, `${member.clientUrl}/dashboard#redis`, complaints);
  }, 120_000);

  afterAll(async () => {
    redis?.disconnect();
    await browser?.close();
    await member?.[Symbol.asyncDispose]();
  });

  it("shows a full page of matches, the exact one first", async () => {
    const search = page.getByLabel("Find Redis keys");
    await search.fill("big:*");
    await expect.poll(names).toEqual(numbered("big:", 5));
    await search.fill("user:12??");
    await page.getByText(/^100 keys, as of/).waitFor();
    await search.fill("user:[12]");
    await expect.poll(names).toEqual(["user:1", "user:2"]);
    await redis.set("auser:1", "x");
    await search.fill("user:1");
    await page.getByText(/^201 keys so far/).waitFor();
    expect((await names())[0]).toBe("user:1");
    await page.locator("#redis-more").click();
    await page.getByText(/^401 keys so far/).waitFor();
    await search.fill("big:*");
  });

  it("searches, reverses and jumps in a sorted set of 50,000", async () => {
    await redis.zadd("board", ...numbered("p", 50_000).flatMap((name, at) => [2 * at, name]));
    await open("board");
    await panel().getByLabel("Highest first").check();
    await expect.poll(() => first(2)).toBe("p49999");
    await panel().getByLabel("From score or #rank").fill("5001");
    await expect.poll(() => first(2)).toBe("p2500");
    await panel().getByLabel("From score or #rank").fill("");
    await panel().getByLabel("Find elements").fill("p1234");
    await shows("11 found");
    expect([await first(1), await first(2), await first(3)]).toEqual(["1,234", "p1234", "2468"]);
  });

  it("skips nothing of a list that is being consumed, and edits the element that was meant", async () => {
    await redis.rpush("jobs", ...numbered("job", 150));
    await open("jobs");
    await shows("100 of 150 shown");
    await redis.lpop("jobs", 30);
    await press("Show more");
    await shows("the numbers above are outdated");
    expect(await column(2)).toEqual(numbered("job", 150));
    expect(await row("job100").locator("td").first().textContent()).toBe("70");
    await pressIn(row("job40"), "Edit");
    await editor().waitFor();
    await redis.lpop("jobs", 5);
    await save("edited");
    expect(await redis.lrange("jobs", 4, 6)).toEqual(["job39", "edited", "job41"]);
    await expect.poll(() => first(2)).toBe("job35");
    await pressIn(row("job41"), "Delete");
    await press("Delete this element");
    await expect.poll(() => redis.lrange("jobs", 4, 6)).toEqual(["job39", "edited", "job42"]);
    await panel().getByLabel("From index").fill("-1");
    await expect.poll(() => column(2)).toEqual(["job149"]);
  });

  it("shows only the beginning of large elements, and one of them on request", async () => {
    await redis.rpush("blobs", ...numbered("x".repeat(100_000), 200));
    await open("blobs");
    await shows(/\d+ of 200 shown/);
    expect((await panel().textContent())?.length).toBeLessThan(50_000);
    await pressIn(rows().first(), "Edit");
    expect(await editor().inputValue()).toHaveLength(100_001);
    await press("Cancel");
    await redis.del("blobs");
  });

  it("changes a string, keeps its expiry, and overwrites nobody's change", async () => {
    await redis.set("greeting", "hello", "EX", 9_000);
    const endMs = await redis.pexpiretime("greeting");
    await open("greeting");
    await press("Edit");
    await editor().fill("mine");
    await redis.set("greeting", "theirs", "KEEPTTL");
    await press("Save");
    await panel().locator(".removed", { hasText: "theirs" }).waitFor();
    expect(await redis.get("greeting")).toBe("theirs");
    await press("Replace theirs with mine");
    await editor().waitFor({ state: "detached" });
    expect(await redis.get("greeting")).toBe("mine");
    expect(await redis.pexpiretime("greeting")).toBe(endMs);
  });

  it("sets and removes an expiry, and deletes a key only as it was seen", async () => {
    const lifetime = panel().getByLabel("Lifetime from now, seconds");
    await press("Expiry");
    await lifetime.fill("");
    await redis.expire("greeting", 500);
    await press("Save");
    await shows("Somebody has changed the expiry meanwhile");
    await press("Save");
    await shows("never");
    expect(await redis.ttl("greeting")).toBe(-1);
    await press("Expiry");
    await lifetime.fill("7200");
    await press("Save");
    await expect.poll(() => redis.ttl("greeting")).toBeGreaterThan(3_600);
    await shows(/^in [12] h/);
    await press("Delete");
    await redis.append("greeting", "!");
    await press("Delete this key");
    await shows("Nothing was deleted");
    await shows("mine!");
    await press("Delete it anyway");
    await shows("This key does not exist.");
    await open("big:4");
    await press("Delete");
    await press("Delete this key");
    await expect.poll(names).toEqual(numbered("big:", 4));
    expect(await redis.exists("greeting", "big:4")).toBe(0);
  });

  it("edits binary values under binary names without a change of other bytes", async () => {
    const [key, field] = [Buffer.from([0xff, 0, 0x25]), Buffer.from([0xfe, 0x0d])];
    await redis.hset(key, field, Buffer.from([0, 0x80, 0x0d, 0x0a]));
    await page.goto(`${member.clientUrl}/dashboard#redis/0/%FF%00%25`);
    await pressIn(row("\\xfe\\x0d"), "Edit");
    await save(`${await editor().inputValue()} c3`);
    expect(await redis.hgetBuffer(key, field)).toEqual(Buffer.from([0, 0x80, 0x0d, 0x0a, 0xc3]));
  });

  it("edits the fields of a hash while others change, and keeps their expiry", async () => {
    await redis.hset("cart", "item", "cup", "count", 1, hostile, hostile);
    await open("cart");
    await pressIn(row("item"), "Expiry");
    await panel().getByLabel("Lifetime from now, seconds").fill("7200");
    await press("Save");
    await row("item")
      .getByText(/^in [12] h/)
      .waitFor();
    const endMs = await redis.call("HPEXPIRETIME", "cart", "FIELDS", 1, "item");
    await pressIn(row("item"), "Edit");
    await editor().waitFor();
    await redis.hincrby("cart", "count", 1);
    await expectAccessible(page);
    await save("kettle");
    expect(await redis.call("HPEXPIRETIME", "cart", "FIELDS", 1, "item")).toEqual(endMs);
    await pressIn(row("count"), "Delete");
    await press("Delete this field");
    await shows("Nothing was deleted");
    await press("Delete this field");
    await row("count").waitFor({ state: "detached" });
    await press("Add field");
    await panel().getByLabel("Field", { exact: true }).fill("item");
    await press("Save");
    await shows("There is a field of that name already.");
    await panel().getByLabel("Field", { exact: true }).fill("note");
    await save("gift");
    expect(await redis.hgetall("cart")).toEqual({
      item: "kettle",
      note: "gift",
      [hostile]: hostile,
    });
    expect(await page.locator("main img, main script").count()).toBe(0);
  });

  it("edits members and scores, and keeps the expiry of a set of one", async () => {
    await redis.multi().sadd("tags", "old").expire("tags", 9_000).zadd("top", 0.1, "ann").exec();
    await open("tags");
    await pressIn(row("old"), "Edit");
    await save("new");
    await row("new").waitFor();
    expect([await redis.smembers("tags"), (await redis.ttl("tags")) > 0]).toEqual([["new"], true]);
    await open("top");
    await pressIn(row("ann"), "Edit");
    await panel().getByLabel("Score", { exact: true }).fill("7.5");
    await redis.zincrby("top", 0.2, "ann");
    await press("Save");
    await press("Replace theirs with mine");
    await row("7.5").waitFor();
    await pressIn(row("ann"), "Delete");
    await press("Delete this member");
    await shows("This key does not exist.");
  });

  it("shows the groups of a stream, and adds and deletes entries", async () => {
    await redis.xadd("events", "1-1", "type", "login");
    await redis.xadd("events", "2-1", "type", "logout");
    await redis.xgroup("CREATE", "events", "mailers", "0");
    await redis.xreadgroup("GROUP", "mailers", "w1", "COUNT", 1, "STREAMS", "events", ">");
    await open("events");
    await panel()
      .getByRole("row", { name: /^mailers 1-1 1 1 w1: 1 pending/ })
      .waitFor();
    await expect.poll(() => column(1)).toEqual(["2-1", "1-1"]);
    await pressIn(row("2-1"), "Delete");
    await press("Delete this entry");
    await row("2-1").waitFor({ state: "detached" });
    await press("Add entry");
    await press("Another field");
    await panel().getByLabel("Field 1").fill("user");
    await panel().getByLabel("Value 1").fill("7");
    await panel().getByLabel("Field", { exact: true }).fill("type");
    await save("signup");
    expect((await redis.xrange("events", "-", "+")).map(([, fields]) => fields)).toEqual([
      ["type", "login"],
      ["user", "7", "type", "signup"],
    ]);
  });

  it("edits JSON documents, and asks Bloom filters", async () => {
    await redis.call("JSON.SET", "order", "$", '{"id":12345678901234567890,"paid":false}');
    await redis.expire("order", 9_000);
    await open("order");
    await press("Edit");
    const text = await editor().inputValue();
    await editor().fill(text.replace("false", "tru"));
    await press("Save");
    await shows("This is not valid JSON, and was not saved");
    expect(await panel().getByText("Save anyway").isVisible()).toBe(false);
    await save(text.replace("false", "true"));
    expect(await redis.call("JSON.GET", "order")).toBe('{"id":12345678901234567890,"paid":true}');
    expect(await redis.ttl("order")).toBeGreaterThan(0);
    await redis.call("BF.RESERVE", "seen", 0.001, 5_000);
    await open("seen");
    await shows("5,000");
    await panel().getByLabel("Item").fill("a");
    await press("Check");
    await shows("It was never added.");
    await press("Add item");
    await save("a");
    await expect.poll(() => panel().locator("dl").textContent()).toContain("Items1");
    expect(await redis.call("BF.EXISTS", "seen", "a")).toBe(1);
  });

  it("creates keys of every type, but none in the place of another", async () => {
    const types = ["string", "hash", "list", "set", "zset", "stream", "ReJSON-RL", "MBbloom--"];
    for (const type of types) {
      await page.locator("#redis-new").click();
      await panel().getByLabel("Type").selectOption(type);
      await panel().getByLabel("Lifetime, seconds").fill("9000");
      if (type === "hash" || type === "stream") {
        await panel().getByLabel("Field", { exact: true }).fill("f");
      }
      if (type === "string") {
        await panel().getByLabel("Key", { exact: true }).fill("cart");
        await press("Save");
        await shows("There is a key of that name already.");
      }
      await panel().getByLabel("Key", { exact: true }).fill(`new ${type}`);
      await save("1");
      expect([await redis.type(`new ${type}`), (await redis.ttl(`new ${type}`)) > 0]).toEqual([
        type,
        true,
      ]);
    }
  });

  it("counts down, and notices what has expired", async () => {
    await redis.multi().hset("big:brief", "a", 1, "b", 2).expire("big:brief", 9_000).exec();
    await redis.set("big:other", "x", "EX", 3);
    await redis.call("HEXPIRE", "big:brief", 3, "FIELDS", 1, "b");
    await pressIn(page, "Reload");
    await open("big:brief");
    await expect.poll(() => column(1)).toEqual(["a"]);
    await expect.poll(names).toEqual([...numbered("big:", 4), "big:brief"]);
    await redis.expire("big:brief", 60);
    const left = panel().locator("dl [data-end-ms]");
    await left.filter({ hasText: /^in \d+ s$/ }).waitFor();
    const before = await left.textContent();
    await expect.poll(() => left.textContent()).not.toBe(before);
    await redis.pexpire("big:brief", 1);
    await shows("This key does not exist.");
    await expect.poll(names).toEqual(numbered("big:", 4));
  });

  it("runs commands in a console", async () => {
    await pressIn(page, "Console");
    const input = panel().getByLabel("Command");
    const run = async (text: string, reply: string): Promise<void> => {
      await input.fill(text);
      await input.press("Enter");
      await shows(reply);
    };
    await run(`ECHO '${hostile}'`, String.raw`onerror=\"window.hit=1\"`);
    await run("SUBSCRIBE news", "needs a connection that stays open");
    await run("SELECT 2\nMULTI\nSET big:there 1\nEXEC", "1) OK");
    await expect.poll(names).toEqual(["big:there"]);
    await input.press("ArrowUp");
    expect(await input.inputValue()).toContain("MULTI");
    expect(await page.evaluate("window.hit")).toBeUndefined();
    await expectAccessible(page);
  });

  it("opens a key at its top, and on a phone goes back to the list", async () => {
    const scrolled = "document.querySelector('#redis .detail').scrollTop";
    await open("board");
    await rows().nth(99).scrollIntoViewIfNeeded();
    expect(await page.evaluate(scrolled)).toBeGreaterThan(0);
    await open("jobs");
    await rows().nth(99).waitFor();
    expect(await page.evaluate(scrolled)).toBe(0);
    await page.setViewportSize({ width: 390, height: 800 });
    await pressIn(page, "Back to the keys");
    await page.locator("#redis-keys button").first().click();
    await page.locator("#redis-keys").waitFor({ state: "hidden" });
    expect(page.url()).toMatch(/#redis\/0\/big:0$/);
    await page.goBack();
    await page.locator("#redis-keys").waitFor();
    await page.setViewportSize({ width: 1280, height: 800 });
  });

  it("finds and offers what a user may read and change", async () => {
    await addUsers(member.clientUrl);
    await signIn(page, "ann", password);
    await page.getByLabel("Find Redis keys").fill("user:1*");
    await page.getByText(/^200 keys so far/).waitFor();
    await open("user:2");
    await shows("string");
    expect(
      await panel()
        .getByRole("button", { name: /Edit|Expiry|Delete/ })
        .count(),
    ).toBe(0);
    await open("user:1");
    await press("Edit");
    await save("by ann");
    await open("cart");
    await shows("This user may not do that.");
  });

  it("breaks no rule of its own policy", () => {
    expect(complaints).toEqual([]);
  });
});
