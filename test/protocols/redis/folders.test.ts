// The folders of the Redis protocol import each other in one direction.

import { dirname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { importsOf, readSources } from "../../tidy/source.ts";

const home = "src/protocols/redis";

/** The lowest first. Files beside the folders that are not named compose them, and come last. */
const layers = [
  ["resp", "name-map.ts", "version.ts"],
  ["glob.ts"],
  ["commands", "scripting", "rdb"],
  ["errors.ts"],
  ["executor"],
  ["acl"],
  ["blocking"],
  ["tracking"],
  ["pubsub"],
  ["export"],
  ["statistics"],
  ["session"],
  ["admin"],
  ["connection"],
];

function layerOf(path: string): number {
  const [top = ""] = relative(home, path).split("/");
  const layer = layers.findIndex((names) => names.includes(top));
  return layer < 0 && top !== ".." ? layers.length : layer;
}

test("no folder imports one above it", () => {
  const files = readSources(join(import.meta.dirname, "../../.."), home, [".ts"]);
  const upward = files.flatMap(({ path, text }) =>
    importsOf(text)
      .filter(({ specifier }) => specifier.startsWith("."))
      .filter(({ specifier }) => layerOf(join(dirname(path), specifier)) > layerOf(path))
      .map(({ specifier }) => `${path}: ${specifier}`),
  );
  expect(upward).toEqual([]);
  expect(new Set(files.map(({ path }) => layerOf(path))).size).toBe(layers.length + 1);
});
