// The dashboard's view of tables in a browser.

import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Json, sharedDynamoDb } from "../protocols/dynamodb/support.ts";
import { printed } from "../support/control.ts";
import { expectAccessible, hasBrowser, hostile, launchBrowser, openPage } from "./browser.ts";

const TableName = "Orders";
const keySchema = (partitionKey: string, sortKey: string): Json[] => [
  { AttributeName: partitionKey, KeyType: "HASH" },
  { AttributeName: sortKey, KeyType: "RANGE" },
];
const keyOf = (number: number, customer = "ann"): Json => ({
  customer: { S: customer },
  number: { N: String(number) },
});

describe.skipIf(!hasBrowser())("the dashboard's tables", { timeout: 90_000 }, () => {
  const member = sharedDynamoDb();
  const complaints: string[] = [];
  let browser: Browser;
  let page: Page;

  const put = (Item: Json): Promise<Json> => member().call("PutItem", { TableName, Item });
  const stored = async (Key: Json): Promise<unknown> =>
    (await member().call("GetItem", { TableName, Key }))["Item"];
  const press = (name: string): Promise<void> =>
    page.getByRole("button", { name, exact: true }).click();
  const rows = (): Locator => page.getByRole("table", { name: "Items" }).locator("tbody tr");
  const column = (at: number): Promise<string[]> =>
    rows().locator(`td:nth-child(${at})`).allTextContents();
  const editor = (): Locator => page.getByRole("textbox", { name: "Value", exact: true });
  const replaceText = async (old: string, next: string): Promise<void> =>
    editor().fill((await editor().inputValue()).replace(old, next));

  beforeAll(async () => {
    for (const name of [TableName, "Secrets"]) {
      await member().call("CreateTable", {
        TableName: name,
        BillingMode: "PAY_PER_REQUEST",
        AttributeDefinitions: Object.entries({ customer: "S", number: "N", status: "S" }).map(
          ([AttributeName, AttributeType]) => ({ AttributeName, AttributeType }),
        ),
        KeySchema: keySchema("customer", "number"),
        GlobalSecondaryIndexes: [
          {
            IndexName: "by-status",
            KeySchema: keySchema("status", "number"),
            Projection: { ProjectionType: "KEYS_ONLY" },
          },
        ],
      });
      await member().call("DescribeTable", { TableName: name });
    }
    for (let number = 1; number <= 30; number++) {
      const status = { S: number % 10 === 0 ? "open" : "shipped" };
      await put({ ...keyOf(number), status, total: { N: "12345678901234567890.5" } });
    }
    browser = await launchBrowser();
    page = await openPage(browser, `${member().url}/dashboard#tables`, complaints);
  }, 120_000);

  afterAll(() => browser?.close());

  it("lists tables, and pages through the items of one", async () => {
    await page.getByText("2 tables").waitFor();
    await press(TableName);
    await page.getByText("Page 1: 25 items").waitFor();
    await expectAccessible(page);
    await press("Next page");
    await page.getByText("Page 2: 5 items").waitFor();
    expect(await column(2)).toEqual(["26", "27", "28", "29", "30"]);
    await press("Previous page");
    await page.getByText("Page 1: 25 items").waitFor();
  });

  it("queries by key, also on an index, and says what is wrong with a key", async () => {
    await page.getByLabel("Value of customer").fill("ann");
    await page.getByLabel("Comparison of number").selectOption("between");
    await page.getByLabel("Value of number").fill("eight");
    await page.getByLabel("Upper bound of number").fill("10");
    await press("Find");
    await page.getByText("cannot be converted to a numeric value").waitFor();
    await page.getByLabel("Value of number").fill("8");
    await page.getByLabel("Descending").check();
    await press("Find");
    await expect.poll(() => column(2)).toEqual(["10", "9", "8"]);
    await page.getByLabel("Table or index").selectOption("by-status");
    await page.getByLabel("Value of status").fill("open");
    await press("Find");
    await expect.poll(() => column(2)).toEqual(["30", "20", "10"]);
    // The index lacks this attribute.
    await rows().first().click();
    await page.getByLabel("Item", { exact: true }).getByText("12345678901234567890.5").waitFor();
    await expectAccessible(page);
  });

  it("changes an item, and keeps an attribute that was added meanwhile", async () => {
    const total = { N: "12345678901234567890.5" };
    await press("Edit");
    await replaceText('"30"', '"31"');
    await press("Save");
    await page.getByText("The key of an item cannot change").waitFor();
    await replaceText('"31"', '"30"');
    await replaceText('"open"', '"paid"');
    await put({ ...keyOf(30), status: { S: "open" }, total, note: { S: "theirs" } });
    await press("Save");
    await expect.poll(() => column(2)).toEqual(["20", "10"]);
    const expected = { ...keyOf(30), status: { S: "paid" }, total, note: { S: "theirs" } };
    expect(await stored(keyOf(30))).toEqual(expected);
  });

  it("overwrites nobody's change unless it is told to", async () => {
    await press("Edit");
    await replaceText('"paid"', '"mine"');
    const theirs = { ...keyOf(30), status: { S: "cancelled" }, reason: { S: "late" } };
    await put(theirs);
    await press("Save");
    await page.getByLabel("Their item").getByText("cancelled").waitFor();
    await expectAccessible(page);
    expect(await stored(keyOf(30))).toEqual(theirs);
    await press("Replace theirs with mine");
    await editor().waitFor({ state: "detached" });
    expect(await stored(keyOf(30))).toMatchObject({ status: { S: "mine" } });
    expect(await stored(keyOf(30))).not.toHaveProperty("reason");
  });

  it("deletes an item only as it was shown", async () => {
    await press("Delete");
    await put({ ...((await stored(keyOf(30))) as Json), more: { BOOL: true } });
    await press("Delete this item");
    await page.getByText("Nothing was deleted").waitFor();
    await press("Delete");
    await press("Delete this item");
    await page.getByText("This item does not exist.").waitFor();
    expect(await stored(keyOf(30))).toBeUndefined();
  });

  it("creates an item with any names and values, and shows them as text", async () => {
    await page.getByLabel("Table or index").selectOption("Table");
    await press("New item");
    await editor().fill(JSON.stringify(keyOf(1)));
    await press("Save");
    await page.getByText("Nothing was saved: an item has this key.").waitFor();
    const attributes = [
      ["__proto__", { L: [{ S: hostile }] }],
      [hostile, { S: "\u202e\u0085" }],
    ];
    const item = { ...keyOf(1, hostile), ...(Object.fromEntries(attributes) as Json) };
    await editor().fill(JSON.stringify(item));
    await press("Save");
    await press("Edit");
    expect(await stored(keyOf(1, hostile))).toEqual(item);
    await replaceText('"L":[', '"L":[{"NULL":true},');
    await press("Save");
    await page.getByLabel("Value of customer").fill(hostile);
    await press("Find");
    await expect.poll(() => column(1)).toEqual([hostile]);
    await rows().getByText("[null, ").waitFor();
    expect(await page.locator("main img, main script").count()).toBe(0);
    expect(await page.evaluate("window.hit")).toBeUndefined();
  });

  it("on a phone shows a table in the place of the list", async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
    await expectAccessible(page);
    await press("Back to the tables");
    await page.getByText("2 tables").waitFor();
    await page.setViewportSize({ width: 1280, height: 800 });
  });

  it("shows and offers what the user may read and change", async () => {
    const control = (line: string): Promise<string> =>
      printed([`--endpoints=${member().url}`, "--user=root:secret", ...line.split(" ")]);
    for (const line of [
      ...["user add root:secret", "user grant-role root root", "user add ann:secret"],
      ...["role add shop", "role grant-permission shop read dynamodb/Orders"],
      ...["user grant-role ann shop", "auth enable"],
    ]) {
      await control(line);
    }
    await page.getByLabel("Password").waitFor();
    await page.reload();
    await page.getByLabel("User", { exact: true }).fill("ann");
    await page.getByLabel("Password").fill("secret");
    await press("Sign in");
    await page.getByText("1 table", { exact: true }).waitFor();
    await press(TableName);
    await rows().first().click();
    await page.getByLabel("Item", { exact: true }).waitFor();
    expect(await page.getByRole("button", { name: /^(?:Edit|Delete|New item)$/ }).count()).toBe(0);
    await control("role grant-permission shop readwrite dynamodb/Orders");
    await press("New item");
    await editor().fill(JSON.stringify(keyOf(99)));
    await press("Save");
    await press("Edit");
    await control("role grant-permission shop read dynamodb/Orders");
    await press("Save");
    await page.getByText("This user may not do that.").waitFor();
  });

  it("breaks no rule of its own policy", () => {
    expect(complaints).toEqual([]);
  });
});
