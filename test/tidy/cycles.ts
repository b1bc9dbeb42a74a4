// Finds cycles of imports, those through types too, which the compiler and the linter accept.

import { posix } from "node:path";
import { importsOf, type SourceFile } from "./source.ts";

/** One cycle for each import that closes one, as "a -> b -> a". */
export function importCycles(files: readonly Pick<SourceFile, "path" | "text">[]): string[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  const finished = new Set<string>();
  const cycles: string[] = [];
  const visit = (path: string, importers: readonly string[]): void => {
    if (importers.includes(path)) {
      cycles.push([...importers.slice(importers.indexOf(path)), path].join(" -> "));
    } else if (!finished.has(path)) {
      for (const { specifier } of importsOf(texts.get(path) ?? "")) {
        visit(posix.join(posix.dirname(path), specifier), [...importers, path]);
      }
      finished.add(path);
    }
  };
  for (const { path } of files) {
    visit(path, []);
  }
  return cycles;
}
