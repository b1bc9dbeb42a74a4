// The dashboard in a browser: every view, with the data of hostile users too, while a leader dies,
// and with users who may do little.

import type { Browser, Locator, Page, Route } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster, type TestMember } from "../../src/testing/index.ts";
import { run } from "../support/programs.ts";
import {
  expectAccessible,
  hasBrowser,
  hostile,
  launchBrowser,
  openPage,
  waitMs,
} from "./browser.ts";

describe.skipIf(!hasBrowser())("the dashboard", { timeout: 90_000 }, () => {
  let cluster: TestCluster;
  let member: TestMember;
  let browser: Browser;
  let page: Page;
  /** What the browser complained of: blocked by the policy, or thrown by a script. */
  const complaints: string[] = [];

  /** Calls the gateway of a member, as any client would. */
  async function call(path: string, request: object, token = ""): Promise<Record<string, unknown>> {
    const response = await fetch(`${member.clientUrl}/v3/${path}`, {
      method: "POST",
      headers: token === "" ? {} : { authorization: token },
      body: JSON.stringify(request),
    });
    return (await response.json()) as Record<string, unknown>;
  }

  async function put(key: string, value: string): Promise<void> {
    await call("kv/put", { key: base64(key), value: base64(value) });
  }

  async function valueOf(key: string): Promise<string | undefined> {
    const reply = await call("kv/range", { key: base64(key) });
    const [pair] = (reply["kvs"] ?? []) as { value?: string }[];
    return pair && Buffer.from(pair.value ?? "", "base64").toString();
  }

  function line(name: string): Locator {
    return page.getByRole("treeitem").filter({ has: page.getByText(name, { exact: true }) });
  }

  async function press(name: string): Promise<void> {
    await page.getByRole("button", { name, exact: true }).click();
  }

  async function choose(view: string): Promise<void> {
    await page.getByRole("link", { name: view, exact: true }).click();
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startTestCluster(3), launchBrowser()]);
    const leader = await cluster.leader();
    member = cluster.members.find((each) => each !== leader) as TestMember;
    await put("config/app", '{"port":80,"id":12345678901234567890}');
    await put("config/other", "plain");
    await put("config/deep/one", "1");
    await put(`${hostile}/${hostile}`, hostile);
    page = await openPage(browser, `${member.clientUrl}/dashboard`, complaints);
  }, 120_000);

  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });

  it("shows keys as a tree, and a value as formatted JSON", async () => {
    await line("config/").click();
    await line("app").click();
    await page.getByText('"port": 80').waitFor();
    expect(await page.getByLabel("Value", { exact: true }).textContent()).toBe(
      '{\n  "port": 80,\n  "id": 12345678901234567890\n}',
    );
    expect(await line("config/").textContent()).toBe("config/3");
    await page.getByLabel("Find keys by a part of their name").fill("ep/o");
    await line("config/deep/one").waitFor();
    await page.getByLabel("Find keys by a part of their name").fill("");
    await line("app").waitFor();
    await expectAccessible(page);
  });

  it("says when it shows only the beginning of a value", async () => {
    // Formatted it is longer than what is shown at once.
    await put("long", JSON.stringify(Array.from({ length: 12_000 }, (_, at) => at)));
    await line("long").click();
    await press("Show all");
    const value = page.getByLabel("Value", { exact: true });
    await value.filter({ hasText: "11999" }).waitFor();
    await line("app").click();
    await page.getByText('"port": 80').waitFor();
  });

  it("changes a key, but overwrites nobody's change", async () => {
    await press("Edit");
    const field = page.getByRole("textbox", { name: "Value" });
    await field.fill((await field.inputValue()).replace("80", "81"));
    // It stays while another view is shown, and until the user gives it up.
    await choose("Changes");
    await choose("Keys");
    await line("other").click();
    await press("Edit");
    expect(await field.inputValue()).toContain("81");
    await put("config/app", "theirs");
    await press("Save");
    await page.getByText("Nothing was saved").waitFor();
    expect(await valueOf("config/app")).toBe("theirs");
    await field.fill((await field.inputValue()).replace("81", "79"));
    await press("Replace theirs with mine");
    await field.waitFor({ state: "detached" });
    // It stays in one line, as it was.
    expect(await valueOf("config/app")).toBe('{"port":79,"id":12345678901234567890}');
  });

  it("shows the history of a key, and goes on when the key changes", async () => {
    await press("History");
    const revisions = page.locator(".revisions summary");
    await revisions.first().click();
    const removed = page.locator(".revisions .removed", { hasText: "theirs" });
    await removed.waitFor();
    // The oldest comes last.
    await revisions.getByText("created").waitFor();
    const known = await revisions.count();
    await put("config/app", '{"port":82}');
    await expect.poll(() => revisions.count(), { timeout: waitMs }).toBe(known + 1);
    // What the user was reading is still open.
    expect(await removed.isVisible()).toBe(true);
    await revisions.first().click();
    await page.locator(".revisions .added", { hasText: "82" }).waitFor();
  });

  it("creates a key and deletes it", async () => {
    await press("New key");
    await page.getByLabel("Key", { exact: true }).fill("config/new");
    await page.getByLabel("Lifetime, seconds").fill("600");
    await page.getByRole("textbox", { name: "Value" }).fill("fresh");
    // It is created, but the answer is lost: the page asks again.
    const losing = async (route: Route): Promise<void> => {
      await route.fetch();
      await route.abort();
    };
    await page.route("**/v3/kv/txn", losing, { times: 1 });
    await press("Save");
    await line("new").waitFor();
    expect(await valueOf("config/new")).toBe("fresh");
    await press("Delete");
    await press("Delete this key");
    await line("new").waitFor({ state: "detached" });
    expect(await valueOf("config/new")).toBeUndefined();
  });

  it("follows a key that comes back, and what a search finds", async () => {
    await page.getByText("This key does not exist.").waitFor();
    await page.getByLabel("Find keys by a part of their name").fill("ig/ne");
    await page.getByText("No key contains that.").waitFor();
    const { ID: lease } = await call("lease/grant", { TTL: 600 });
    await call("kv/put", { key: base64("config/new"), value: base64("again"), lease });
    await line("config/new").waitFor();
    await press("Edit");
    await call("lease/revoke", { ID: lease });
    await press("Save");
    await page.getByText("A new one would never expire.").waitFor();
    await press("Leave it deleted");
    await page.getByText("No key contains that.").waitFor();
    await page.getByLabel("Find keys by a part of their name").fill("");
  });

  it("loads again what has failed, and says when a change may have been made", async () => {
    const failing = (route: Route): Promise<void> => route.abort();
    const isOfFolder = (route: Route): boolean =>
      route.request().postData()?.includes(base64("config/deep/")) === true;
    await page.route("**/v3/kv/range", failing);
    await page.route("**/data/keys", (route) =>
      isOfFolder(route) ? failing(route) : route.continue(),
    );
    await line("other").click();
    await line("deep/").click();
    for (const place of [page.getByRole("tree"), page.locator("#keys-key")]) {
      await place.getByText("This member does not answer.").waitFor();
    }
    await page.unrouteAll();
    await line("one").waitFor();
    await press("Edit");
    await page.route("**/v3/kv/txn", failing, { times: 3 });
    await press("Save");
    await page.getByText("The change may have been made").waitFor();
    await press("Cancel");
  });

  it("shows hostile keys and values as text", async () => {
    await line(`${hostile.slice(0, hostile.indexOf("/") + 1)}`).click();
    // Keys can be selected, folders cannot. This one comes a moment after its folder was opened.
    await page.locator("[role=treeitem][aria-selected]", { hasText: "window.hit" }).click();
    await page.getByLabel("Value", { exact: true }).getByText(hostile).waitFor();
    await choose("Changes");
    await page.getByText("Changes appear here").waitFor();
    await expect
      .poll(
        async () => {
          await put(hostile, hostile);
          return page.locator("#changes-list li").count();
        },
        { timeout: waitMs },
      )
      .toBeGreaterThan(0);
    expect(await page.locator("main img, main script").count()).toBe(0);
    expect(await page.evaluate("window.hit")).toBeUndefined();
    await page.locator("#changes-list button").first().click();
    await page.goBack();
    await page.getByText("Changes were not followed").waitFor();
    expect(await page.locator("#changes-list button").count()).toBeGreaterThan(0);
    await expectAccessible(page);
  });

  it("shows locks, elections, Redis keys and what the cluster does", async () => {
    const { ID: lease } = await call("lease/grant", { TTL: 600 });
    await call("lock/lock", { name: base64("nightly"), lease });
    await call("election/campaign", { name: base64("chief"), lease, value: base64("host-1") });
    await choose("Locks");
    await page.getByRole("row", { name: /^nightly lease/ }).waitFor();
    await page.getByRole("row", { name: /^chief host-1/ }).waitFor();
    await expectAccessible(page);
    await run("redis-cli", "-u", `redis://${member.endpoint}`, "HSET", "user:1", "name", "Ada");
    await choose("Redis");
    await page.getByRole("button", { name: /^user:1 .*hash/ }).click();
    await page.getByRole("row", { name: "name Ada" }).waitFor();
    await expectAccessible(page);
    // The member sends its beginning, which ends inside of a letter.
    await run(
      "redis-cli",
      "-u",
      `redis://${member.endpoint}`,
      "SET",
      "long",
      `a${"ü".repeat(4e4)}`,
    );
    await page.getByLabel("Find Redis keys").fill("long");
    await page.getByRole("button", { name: /^long .*string/ }).click();
    await page.getByText("The first 64 KiB of 78.1 KiB").waitFor();
    await page.getByLabel("Value", { exact: true }).getByText(/^aü+$/).waitFor();
    await run("redis-cli", "-u", `redis://${member.endpoint}/1`, "SET", "long", "other");
    await press("Reload");
    await page.getByLabel("Database").selectOption("1");
    expect(await page.locator("#redis-key").textContent()).toBe("");
    await choose("Cluster");
    await page.getByText(/leads, in term/).waitFor();
    await page.getByText("Log writes, p99").waitFor();
    await page.emulateMedia({ colorScheme: "dark" });
    await expectAccessible(page);
  });

  it("goes on when the leader is killed", async () => {
    const leaderUrl = `${(await cluster.leader()).clientUrl}/dashboard#cluster`;
    const ofLeader = await openPage(browser, leaderUrl, complaints);
    await ofLeader.getByRole("cell", { name: "leader", exact: true }).waitFor();
    const killed = await cluster.killLeader();
    await page.getByText(`Lost the connection to ${killed.name}`).waitFor();
    const next = await cluster.leader();
    const cellsOf = (shown: Page): Promise<string[]> =>
      shown.locator("#members tr", { hasText: killed.name }).locator("td").allTextContents();
    await expect.poll(() => cellsOf(ofLeader)).toEqual(["unreachable", "this member", "–"]);
    expect(await ofLeader.locator("#members .dot.good").count()).toBe(0);
    await ofLeader.locator("#problems").getByRole("link", { name: next.name }).click();
    await ofLeader.getByText(`This member: ${next.name}`).waitFor();
    await expect.poll(() => cellsOf(ofLeader)).toEqual(["unreachable", "not connected", "–"]);
    await ofLeader.close();
    await page.getByText(`${next.name} leads, in term`).first().waitFor();
    await page.getByText(`This member has no connection to ${killed.name}`).waitFor();
    await choose("Keys");
    // What was added since the tree was last shown moves its lines.
    await line("chief/").waitFor();
    await line("other").click();
    await press("Edit");
    await page.getByRole("textbox", { name: "Value" }).fill("after");
    await press("Save");
    await expect.poll(() => valueOf("config/other"), { timeout: waitMs }).toBe("after");
    await killed.start();
  });

  it("on a phone shows keys at once, and a key in their place", async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    await press("Back to the keys");
    await line("other").click();
    await page.getByLabel("Value", { exact: true }).getByText("after").waitFor();
    expect(await page.getByRole("tree").isVisible()).toBe(false);
    await expectAccessible(page);
    await page.goBack();
    await page.getByRole("tree").waitFor();
    await page.setViewportSize({ width: 1280, height: 800 });
  });

  it("asks for a login, and offers what the user may do", async () => {
    for (const name of ["root", "ann"]) {
      await call("auth/user/add", { name, password: `secret of ${name}` });
    }
    await call("auth/user/grant", { user: "root", role: "root" });
    await call("auth/role/add", { name: "reader" });
    const perm = { permType: "READ", key: base64("config/"), range_end: base64("config0") };
    await call("auth/role/grant", { name: "reader", perm });
    await call("auth/user/grant", { user: "ann", role: "reader" });
    await call("auth/enable", {});
    await page.getByLabel("User", { exact: true }).fill("ann");
    await page.getByLabel("Password").fill("wrong");
    await press("Sign in");
    await page.getByText("Authentication failed").waitFor();
    await expectAccessible(page);
    await page.getByLabel("Password").fill("secret of ann");
    await press("Sign in");
    // Until the tree is read again, it is the one that everybody could see.
    await expect.poll(() => page.getByRole("treeitem", { level: 1 }).count()).toBe(1);
    await line("config/").waitFor();
    await line("other").click();
    await press("History");
    expect(await page.getByRole("button", { name: "Edit", exact: true }).count()).toBe(0);
    expect(await page.getByRole("button", { name: "New key" }).isVisible()).toBe(false);
    expect(page.url()).not.toContain("secret");
    await choose("Users");
    await page.getByText("May change nothing here").waitFor();
    await expectAccessible(page);
    const { token } = await call("auth/authenticate", { name: "root", password: "secret of root" });
    const writing = { name: "reader", perm: { ...perm, permType: "READWRITE" } };
    await call("auth/role/grant", writing, token as string);
    await page.getByText("May change config/…").waitFor();
  });

  it("leaves nothing of one user to the next", async () => {
    await page.evaluate("window.isOfAnn = true");
    const ended = { status: 401, json: { code: 16, message: "invalid auth token" } };
    await page.route("**/dashboard/data/permissions", (route) => route.fulfill(ended), {
      times: 1,
    });
    await page.getByLabel("User", { exact: true }).fill("root");
    await page.getByLabel("Password").fill("secret of root");
    await press("Sign in");
    await page.getByText("May change all keys").waitFor();
    expect(await page.evaluate("window.isOfAnn")).toBeUndefined();
  });

  it("shows no changes once the password is another", async () => {
    const { token } = await call("auth/authenticate", { name: "root", password: "secret of root" });
    await choose("Changes");
    const change = { key: base64("vault"), value: base64("for root alone") };
    await expect
      .poll(async () => {
        await call("kv/put", change, token as string);
        return page.content();
      })
      .toContain("for root alone");
    await call("auth/user/changepw", { name: "root", password: "another" }, token as string);
    await page.getByLabel("Password").waitFor();
    expect(await page.locator(".view:visible").count()).toBe(0);
    expect(await page.content()).not.toContain("for root alone");
  });

  it("ends the token at a sign-out", async () => {
    await page.getByLabel("User", { exact: true }).fill("root");
    await page.getByLabel("Password").fill("another");
    await press("Sign in");
    await page.getByRole("button", { name: "Sign out root" }).waitFor();
    const token = (await page.evaluate("sessionStorage.getItem('quorate-token')")) as string;
    const range = { key: base64("vault") };
    expect(await call("kv/range", range, token)).toMatchObject({ count: "1" });
    await press("Sign out root");
    await page.getByLabel("Password").waitFor();
    expect(await call("kv/range", range, token)).toMatchObject({ code: 16 });
  });

  it("breaks no rule of its own policy", () => {
    expect(complaints).toEqual([]);
  });
});

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
