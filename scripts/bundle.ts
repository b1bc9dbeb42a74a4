// `npm run bundle`: joins the modules of `quorate` into one file in dist/cli, those of `quoratectl`
// into a few (docs/decisions/memory.md), and those of the dashboard's page into one. It
// also writes dist/cli/callers.json, a table with the place of each log call in these files and in
// the sources, which src/cli/log/caller.ts reads.

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { SourceMap, type SourceMapPayload, type SourceMapping } from "node:module";
import { basename, dirname, join, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type BuildOptions } from "esbuild";

const root = fileURLToPath(new URL("..", import.meta.url));
const folder = join(root, "dist", "cli");

/** Calls of a logger's methods. A match begins at the column that V8 has in a stack trace. */
const logCalls = /(?<=logger\d*\??\.)\w+(?=\()|(?<=logger\d*\[[\w.]+\])\(/g;

/** Pairs of "chunk.js:line:column" and "folder/file.ts:line", one for each log call in a bundle. */
function findCallers(path: string, text: string, map: SourceMap): [string, string][] {
  return text.split("\n").flatMap((line, lineOffset) =>
    Array.from(line.matchAll(logCalls), ({ index }): [string, string] => {
      const origin = map.findEntry(lineOffset, index) as SourceMapping;
      const source = relative(join(root, "src"), join(dirname(path), origin.originalSource));
      return [
        `${basename(path)}:${lineOffset + 1}:${index + 1}`,
        `${source.replaceAll(sep, "/")}:${origin.originalLine + 1}`,
      ];
    }),
  );
}

const options = {
  absWorkingDir: root,
  bundle: true,
  packages: "external",
  // Little of these is used, and loading their modules would slow every start.
  alias: {
    "@exodus/bytes/encoding-lite.js": "./node_modules/@exodus/bytes/fallback/encoding.api.js",
    "@noble/hashes/legacy.js": "./node_modules/@noble/hashes/legacy.js",
    "decimal.js": "./node_modules/decimal.js/decimal.mjs",
  },
  // Its files have no notice that esbuild would keep.
  footer: { js: "/*! @noble/hashes: MIT License, Copyright (c) 2022 Paul Miller */" },
  platform: "node",
  target: "node26",
  logLevel: "warning",
  sourcemap: "external",
  sourcesContent: false,
  write: false,
} satisfies BuildOptions;
const client = await build({
  ...options,
  entryPoints: ["src/cli/quoratectl.ts"],
  outdir: folder,
  splitting: true,
  chunkNames: "chunks/[hash]",
  format: "esm",
});
// CommonJS, which src/cli/quorate.cts loads.
const server = await build({
  ...options,
  entryPoints: ["src/cli/quorate.ts"],
  outfile: join(folder, "server.cjs"),
  format: "cjs",
  define: { "import.meta.url": "__filename" },
});
if (server.outputFiles.some(({ text }) => text.includes("__esm("))) {
  throw new Error("the server must not use import(): see docs/decisions/memory.md");
}
const outputFiles = [...client.outputFiles, ...server.outputFiles];
const texts = new Map(outputFiles.map(({ path, text }) => [path, text]));
const callers: Record<string, string> = {};

rmSync(join(folder, "chunks"), { recursive: true, force: true });
mkdirSync(join(folder, "chunks"), { recursive: true });
for (const [path, text] of texts) {
  const map = texts.get(`${path}.map`);
  if (map !== undefined) {
    writeFileSync(path, text);
    const parsed = new SourceMap(JSON.parse(map) as SourceMapPayload);
    Object.assign(callers, Object.fromEntries(findCallers(path, text, parsed)));
  }
}
writeFileSync(join(folder, "callers.json"), JSON.stringify(callers));

await build({
  absWorkingDir: root,
  entryPoints: ["src/dashboard/browser/main.ts"],
  outfile: "dist/dashboard/browser/main.js",
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2023",
  logLevel: "warning",
});
