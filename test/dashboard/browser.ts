// Chromium for the tests of the dashboard.

import axe from "axe-core";
import { type Browser, chromium, type Locator, type Page } from "playwright-core";
import { expect } from "vitest";
import { available, run } from "../support/programs.ts";

const program = "chromium";
const flags = [
  "--headless",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
/** Slow machines take their time; whoever waits goes on at once when it is there. */
export const waitMs = 25_000;
export const hostile = '<img src=x onerror="window.hit=1"><script>window.hit=1</script>';

export function hasBrowser(): boolean {
  return available(program, "--version");
}

export async function launchBrowser(): Promise<Browser> {
  const executablePath = (await run("sh", "-c", `command -v ${program}`)).trim();
  return chromium.launch({ executablePath, args: flags });
}

/** `complaints` gets what the policy blocks, and what a script throws. */
export async function openPage(browser: Browser, url: string, complaints: string[]): Promise<Page> {
  // The certificates of tests are of no authority that the browser knows.
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(waitMs);
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => {
    if (/Content Security Policy|TrustedHTML/.test(message.text())) {
      complaints.push(message.text());
    }
  });
  await page.goto(url);
  return page;
}

export function pressIn(parent: Page | Locator, name: string): Promise<void> {
  return parent.getByRole("button", { name, exact: true }).click();
}

export async function signIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password").fill(password);
  await pressIn(page, "Sign in");
  await page.getByRole("button", { name: `Sign out ${user}` }).waitFor();
}

export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(axe.source);
  const result = (await page.evaluate("axe.run()")) as axe.AxeResults;
  const found = result.violations.map(
    ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`,
  );
  expect(found).toEqual([]);
}
