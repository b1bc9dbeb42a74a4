// The manual is short, and what it names exists: pages, headings, files, flags, metrics, scripts.

import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { limitsIn } from "../scripts/reference/limits.ts";
import { layers } from "./tidy/layers.ts";

const root = join(import.meta.dirname, "..");

function read(...patterns: string[]): { readonly path: string; readonly text: string }[] {
  return globSync(patterns, { cwd: root }).map((path) => ({
    path,
    text: readFileSync(join(root, path), "utf8"),
  }));
}

const pages = read("*.md", "{docs,deploy,examples}/**/*.md");
const handWritten = pages.filter(({ text }) => !text.startsWith("<!-- Generated"));

function textOf(path: string): string {
  return pages.find((page) => page.path === path)?.text ?? "";
}

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(path: string): string[] {
  return [...textOf(path).matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

/** The targets of a page's links within the repository, from its root. */
function linksOf(path: string): string[] {
  return [...textOf(path).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, target = ""]) =>
    target.startsWith("#") ? path + target : join(dirname(path), target),
  );
}

function exists(target: string): boolean {
  const [path = "", anchor] = target.split("#");
  return existsSync(join(root, path)) && (anchor === undefined || anchorsOf(path).includes(anchor));
}

/** What `pattern` captures in the guides but in none of `references`, as "page: name". */
function unknownNames(pattern: RegExp, ...references: string[]): string[] {
  const namesIn = (text: string): string[] =>
    [...text.matchAll(pattern)].map(([, name = ""]) => name);
  const known = new Set(references.flatMap((name) => namesIn(textOf(`docs/reference/${name}.md`))));
  expect(known.size).toBeGreaterThan(20);
  return handWritten
    .filter(({ path }) => !/^docs\/(?:changelog|architecture|decisions)\//.test(path))
    .flatMap(({ path, text }) => namesIn(text).map((name) => ({ path, name })))
    .filter(({ name }) => !known.has(name))
    .map(({ path, name }) => `${path}: ${name}`);
}

describe("documents", () => {
  it("have at most 25,000 words that are written by hand", () => {
    const words = handWritten.flatMap(({ text }) => text.match(/\S+/g) ?? []);
    expect(handWritten.length).toBeGreaterThan(10);
    expect(words.length).toBeLessThanOrEqual(25_000);
  });

  it("link to pages and headings that exist", () => {
    const broken = pages.flatMap(({ path }) =>
      linksOf(path)
        .filter((target) => !exists(target))
        .map((target) => `${path}: ${target}`),
    );
    expect(broken).toEqual([]);
  });

  it("are all found by following links from the README", () => {
    const reached = new Set(["README.md"]);
    for (const path of reached) {
      linksOf(path).forEach((target) => reached.add(target.replace(/#.*/, "")));
    }
    expect(pages.map(({ path }) => path).filter((path) => !reached.has(path))).toEqual([]);
  });

  it("exist where comments, messages and alerts cite them", () => {
    const files = read("{src,test,bench,scripts}/**/*.ts", "deploy/**/*.yml", "bin/*");
    const cited = files.flatMap(({ path, text }) =>
      (text.match(/\bdocs\/[\w./-]+\.md(?:#[\w-]+)?/g) ?? []).map((target) => ({ path, target })),
    );
    expect(cited.filter(({ target }) => !exists(target))).toEqual([]);
    expect(cited.length).toBeGreaterThan(10);
  });

  it("name flags and metrics that exist", () => {
    const ofNode = ["docs/operations/capacity.md: max-old-space-size"];
    expect(unknownNames(/(?:`|, )--([a-z][a-z-]+)/g, "flags", "quoratectl")).toEqual(ofNode);
    expect(unknownNames(/`((?:quorate|etcd)_\w+)/g, "metrics")).toEqual([]);
  });

  it("tell of every folder, at its level", () => {
    const overview = textOf("docs/architecture/README.md");
    const told: Record<string, number> = {};
    for (const [, level, names = ""] of overview.matchAll(/^\| (\d) \| (.+?) \|/gm)) {
      for (const [, name = ""] of names.matchAll(/`([\w/-]+)`/g)) {
        told[name] = Number(level);
      }
    }
    const levels = Object.entries(layers).map(([name, { level }]) => [name, level] as const);
    expect(told).toEqual(Object.fromEntries(levels));
  });

  it("give a reason for every dependency", () => {
    const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
      readonly dependencies: Readonly<Record<string, string>>;
    };
    const decisions = pages
      .filter(({ path }) => path.startsWith("docs/decisions/"))
      .map(({ text }) => text)
      .join("\n");
    const names = Object.keys(manifest.dependencies);
    const words = new Set(decisions.match(/@?[\w./-]*\w/g));
    const unexplained = names.filter((name) => !words.has(name));
    expect(unexplained).toEqual([]);
    expect(names.length).toBeGreaterThan(5);
  });

  it("name files that exist", () => {
    const broken: string[] = [];
    let names = 0;
    for (const page of pages) {
      const path = /`((?:src|test|cluster|scripts|bench|docs|proto|\.ci)\/[\w./-]+)`/g;
      for (const [, name = ""] of page.text.matchAll(path)) {
        names++;
        if (!existsSync(join(root, name))) {
          broken.push(`${page.path}: ${name}`);
        }
      }
    }
    expect(broken).toEqual([]);
    expect(names).toBeGreaterThan(5);
  });

  it("call npm scripts that exist", () => {
    const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
      readonly scripts: Readonly<Record<string, string>>;
    };
    const called = pages.flatMap((page) => [
      ...[...page.text.matchAll(/\bnpm run ([\w:]+)/g)].map((match) => match[1] ?? ""),
      ...[...page.text.matchAll(/\bnpm (start|test)\b/g)].map((match) => match[1] ?? ""),
    ]);
    expect(called.filter((name) => scripts[name] === undefined)).toEqual([]);
    expect(called.length).toBeGreaterThan(4);
  });
});

describe("the changelog", () => {
  it("has a page for each release, with the known sections at most once and in order", () => {
    const allowed = ["Upgrade steps", "Safety", "Features", "Performance", "Internals"];
    const releases = pages.filter(({ path }) => path.startsWith("docs/changelog/"));
    const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
      readonly version: string;
    };
    expect(releases.map(({ path }) => path)).toContain(`docs/changelog/${version}.md`);
    for (const { path, text } of releases) {
      const [, title] = /^# ([\d.]+ \((?:unreleased|\d{4}-\d\d-\d\d)\))\n/.exec(text) ?? [];
      expect(textOf("CHANGELOG.md")).toContain(`[${title}](${path})`);
      const sections = [...text.matchAll(/^## (.*)$/gm)].map(([, name = ""]) => name);
      expect(sections).toEqual(allowed.filter((name) => sections.includes(name)));
    }
  });
});

describe("the reference of limits", () => {
  const tag = "/**\n * A reason.\n * @limit redis: Size of a\n * thing. It is refused.\n */\n";

  it.each([
    ["export const thingBytesMax: number = 63 * 1024 * 1024;", "63 MiB"],
    ["const waitMsMax = 20_000;", "20 s"],
    ["  itemsMax: 100_000,", "100,000"],
  ])("reads %s", (declaration, value) => {
    expect(limitsIn(tag + declaration)).toEqual([
      { area: "redis", subject: "Size of a thing", value, effect: "It is refused." },
    ]);
  });

  it("refuses a value that it cannot compute", () => {
    expect(() => limitsIn(`${tag}const itemsMax = 2 * otherMax;`)).toThrow("cannot read");
  });
});
