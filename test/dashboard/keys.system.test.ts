// The dashboard's views of etcd's keys in a browser, with many keys, long names and mistakes.

import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestNode, type TestMember } from "../../src/testing/index.ts";
import { hasBrowser, launchBrowser, openPage, pressIn } from "./browser.ts";
import { numbered } from "./redis-support.ts";

describe.skipIf(!hasBrowser())("the dashboard's keys", { timeout: 90_000 }, () => {
  const complaints: string[] = [];
  let member: TestMember;
  let browser: Browser;
  let page: Page;

  const press = (name: string): Promise<void> => pressIn(page, name);
  const shows = (text: string): Promise<void> => page.getByText(text).first().waitFor();
  const editor = (): Locator => page.locator(".editor textarea");
  const open = (place: string) => page.goto(`${member.clientUrl}/dashboard#${place}`);
  const put = (key: string, value: string) =>
    call("kv/put", { key: btoa(key), value: btoa(value) });

  async function call(path: string, request: object): Promise<Record<string, unknown>> {
    const given = { method: "POST", body: JSON.stringify(request) };
    return (await (await fetch(`${member.clientUrl}/v3/${path}`, given)).json()) as never;
  }

  async function putAll(keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += 100) {
      const success = keys.slice(at, at + 100).map((key) => ({ request_put: { key: btoa(key) } }));
      await call("kv/txn", { success });
    }
  }

  async function valueOf(key: string): Promise<string | undefined> {
    const { kvs } = (await call("kv/range", { key: btoa(key) })) as { kvs?: { value: string }[] };
    return kvs?.[0] && atob(kvs[0].value);
  }

  beforeAll(async () => {
    [member, browser] = await Promise.all([startTestNode(), launchBrowser()]);
    await put("config/a b#\xff", '{"port":80}');
    page = await openPage(browser, `${member.clientUrl}/dashboard`, complaints);
  }, 120_000);

  afterAll(async () => {
    await browser?.close();
    await member?.[Symbol.asyncDispose]();
  });

  it("gives each key an address that opens it", async () => {
    await page.getByRole("treeitem", { name: /^a b#/ }).click();
    expect(new URL(page.url()).hash).toBe("#keys/config/a%20b%23%FF");
    await page.reload();
    await shows('"port": 80');
  });

  it("saves broken JSON only when it is told to", async () => {
    await put("app", '{"port":80}');
    await open("keys/app");
    await page.locator("#keys-key h2", { hasText: "app" }).waitFor();
    await press("Edit");
    await editor().fill('{"port":81,}');
    await page.getByRole("button", { name: "Save", exact: true }).dblclick();
    await shows("This is not valid JSON, and was not saved");
    expect(await valueOf("app")).toBe('{"port":80}');
    await press("Save anyway");
    await editor().waitFor({ state: "detached" });
    expect(await valueOf("app")).toBe('{"port":81,}');
  });

  it("keeps the question before a delete while the key changes", async () => {
    await press("Delete");
    await put("app", "changed");
    // The poll that shows it in the tree would have shown it in the pane.
    await page.getByRole("treeitem", { name: "app changed" }).waitFor();
    await page.waitForResponse("**/data/permissions");
    await press("Delete this key");
    await shows("nothing was deleted");
    expect(await valueOf("app")).toBe("changed");
    await press("Delete it anyway");
    await shows("This key does not exist.");
  });

  it("shows the history of a deleted key until it is compacted, and brings it back", async () => {
    await page.reload();
    await shows("It was deleted at revision");
    await press("History");
    await expect.poll(() => page.locator(".revisions summary").count()).toBe(3);
    await page.locator(".revisions summary").last().click();
    await press("Edit from this value");
    await press("Save");
    await expect.poll(() => valueOf("app")).toBe('{"port":80}');
    const { header } = await call("kv/deleterange", { key: btoa("app") });
    await call("kv/compaction", { revision: (header as { revision: string }).revision });
    const asked = { method: "POST", body: JSON.stringify({ key: btoa("app") }) };
    const reply = await fetch(`${member.clientUrl}/dashboard/data/deletion`, asked);
    expect(await reply.json()).toEqual({});
  });

  it("finds more than 200 keys", async () => {
    await putAll([...numbered("item-", 250), ...numbered("x/item-", 200)]);
    await page.getByLabel("Find keys by a part of their name").fill("item-");
    for (const state of ["The first 200 of 250 that begin with it", "The first 400"]) {
      await shows(state);
      await page.locator("#tree .more").click();
    }
    await shows("450 found");
    expect(new Set(await page.locator("#tree .key").allTextContents()).size).toBe(450);
  });

  it("keeps the end of a long name in sight, and wraps long lines", async () => {
    const name = `/registry/pods/kube-system/${"very-long-".repeat(8)}5d78c9869d-x7k2p`;
    await put(name, "word".repeat(500));
    await page.getByLabel("Find keys by a part of their name").fill("/registry");
    const line = page.locator("#tree .key", { hasText: name });
    await line.click();
    const [row, end] = [await line.boundingBox(), await line.getByText("x7k2p").boundingBox()];
    expect(end!.x + end!.width).toBeLessThanOrEqual(row!.x + row!.width);
    await page.locator("#keys-key pre", { hasText: "wordword" }).waitFor();
    const box = "document.querySelector('#keys-key pre')";
    expect(await page.evaluate(`${box}.scrollWidth - ${box}.clientWidth`)).toBe(0);
  });

  it("says how many changes it no longer shows", async () => {
    const watching = page.waitForResponse("**/v3/watch");
    await open("changes");
    await watching;
    await page.getByText("Connecting…").waitFor({ state: "hidden" });
    await putAll(numbered("burst/", 320));
    await shows("Not shown: 20 older changes.");
  });

  it("shows locks and elections whose leases end after 200 others", async () => {
    await Promise.all(numbered("", 210).map(() => call("lease/grant", { TTL: 600 })));
    const { ID: lease } = await call("lease/grant", { TTL: 6_000 });
    await call("lock/lock", { name: btoa("nightly"), lease });
    await call("election/campaign", { name: btoa("chief"), lease, value: btoa("host-1") });
    await open("leases");
    await page.locator("#locks", { hasText: "nightly" }).waitFor();
    await page.locator("#elections", { hasText: "host-1" }).waitFor();
  });

  it("breaks no rule of its own policy", () => {
    expect(complaints).toEqual([]);
  });
});
