// What the documents point at is there: files, folders, npm scripts; and the changelog's shape.

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { layers } from "./tidy/layers.ts";
import { readSources } from "./tidy/source.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const pages = [
  ...["README.md", "CHANGELOG.md"].map((path) => ({
    path,
    text: readFileSync(join(root, path), "utf8"),
  })),
  ...readSources(root, "docs", [".md"]),
];

describe("documents", () => {
  it("were read", () => {
    expect(pages.length).toBeGreaterThan(10);
  });

  it("link to what exists", () => {
    const broken: string[] = [];
    for (const page of pages) {
      for (const [, target = ""] of page.text.matchAll(/\]\(([^)#\s]+)[^)]*\)/g)) {
        if (!/^https?:/.test(target) && !existsSync(join(root, dirname(page.path), target))) {
          broken.push(`${page.path}: ${target}`);
        }
      }
    }
    expect(broken).toEqual([]);
  });

  it("are all found by following links from the README", () => {
    const reached = new Set(["README.md"]);
    for (const path of reached) {
      const text = pages.find((page) => page.path === path)?.text ?? "";
      for (const [, target = ""] of text.matchAll(/\]\(([^)#\s]+)[^)]*\)/g)) {
        reached.add(join(dirname(path), target));
      }
    }
    // Decisions are a folder to look through.
    const lost = pages.filter(
      ({ path }) => !reached.has(path) && !path.startsWith("docs/decisions/"),
    );
    expect(lost.map(({ path }) => path)).toEqual([]);
  });

  it("tell of every folder, at its level", () => {
    const overview = pages.find(({ path }) => path === "docs/architecture/README.md");
    const told: Record<string, number> = {};
    for (const [, level, names = ""] of overview?.text.matchAll(/^\| (\d) \| (.+?) \|/gm) ?? []) {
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

describe("CHANGELOG.md", () => {
  it("has versions, and in each the known sections at most once, in order", () => {
    const allowed = ["Upgrade steps", "Safety", "Features", "Performance", "Internals"];
    const versions = (pages.find(({ path }) => path === "CHANGELOG.md")?.text ?? "")
      .split(/^## /m)
      .slice(1);
    expect(versions.length).toBeGreaterThan(0);
    for (const version of versions) {
      expect(version).toMatch(/^\d+\.\d+\.\d+ \((?:unreleased|\d{4}-\d\d-\d\d)\)\n/);
      const sections = [...version.matchAll(/^### (.*)$/gm)].map((match) => match[1] ?? "");
      expect(sections).toEqual(allowed.filter((name) => sections.includes(name)));
    }
  });
});
