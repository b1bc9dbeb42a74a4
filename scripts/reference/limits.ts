// The limits that clients can meet, from the constants that enforce them. Such a constant has a
// tag at the end of its doc comment:
//
//   @limit AREA: What is limited. What happens beyond it.
//
// Its value is a product of number literals, and its name tells the unit: Bytes, Ms, or none.

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { table } from "./markdown.ts";

const areas: Readonly<Record<string, string>> = {
  all: "All protocols",
  etcd: "etcd",
  redis: "Redis",
  scripts: "Redis scripts",
  memcached: "Memcached",
  dynamodb: "DynamoDB",
};

export interface Limit {
  readonly area: string;
  readonly subject: string;
  readonly value: string;
  readonly effect: string;
}

function withUnit(name: string, value: number): string {
  if (/bytes/i.test(name)) {
    const power = [3, 2, 1].find((each) => value % 1024 ** each === 0) ?? 0;
    return `${value / 1024 ** power} ${["bytes", "KiB", "MiB", "GiB"][power]}`;
  }
  return /Ms(?![a-z])/.test(name) ? `${value / 1000} s` : value.toLocaleString("en");
}

/** Throws for a tag that it cannot read, so that no limit is left out unnoticed. */
export function limitsIn(source: string): Limit[] {
  return source
    .split("@limit ")
    .slice(1)
    .map((rest) => {
      const [comment = "", declaration = ""] = rest.split("*/\n");
      const text = comment.replaceAll(/\n *\*?/g, "").trim();
      const [, area = "", subject, effect] = /^(\w+): (.+?)\. (.+)$/.exec(text) ?? [];
      const [, name, product] =
        /^[^\n]*?(\w+)(?:: number =| =|:) ([\d_]+(?: \* [\d_]+)*)(?:[;,]| })/.exec(declaration) ??
        [];
      if (!(area in areas) || !subject || !effect || !name || !product) {
        throw new Error(`cannot read "@limit ${text}", or the constant below it`);
      }
      const factors = product.replaceAll("_", "").split(" * ");
      const value = factors.reduce((total, factor) => total * Number(factor), 1);
      return { area, subject, value: withUnit(name, value), effect };
    });
}

export function limitBlocks(root: string): string[] {
  const limits = globSync("src/**/*.ts", { cwd: root })
    .flatMap((path) => limitsIn(readFileSync(join(root, path), "utf8")))
    .toSorted((a, b) => a.subject.localeCompare(b.subject, "en"));
  return [
    "These limits are fixed. Quotas, request sizes and connections are set by [flags](flags.md).",
    ...Object.entries(areas).flatMap(([area, title]) => [
      `## ${title}`,
      table(
        ["What", "Limit", "Beyond it"],
        limits
          .filter((limit) => limit.area === area)
          .map(({ subject, value, effect }) => [subject, value, effect]),
      ),
    ]),
  ];
}
