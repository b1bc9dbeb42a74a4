// Warnings of options that do not exist. TypeScript rejects them at compile time; in plain
// JavaScript they would be ignored silently.

import { suggest } from "../../base/index.ts";

/** The options of every call. */
export const callOptionNames = { timeoutMs: true, signal: true } as const;

/** `Record` makes the compiler complain when an option is missing here. */
type Names<Options> = Readonly<Record<keyof Options, true>>;

/**
 * A check for the options of one function: it warns once of each name that the function does not
 * know. `hints` says what to do instead, for names that people bring from elsewhere.
 */
export function optionCheck<Options extends object>(
  where: string,
  names: Names<Options>,
  hints: Readonly<Record<string, string>> = {},
): (options: Options) => void {
  const warned = new Set<string>();
  return (options) => {
    for (const name in options) {
      if (!Object.hasOwn(names, name) && options[name] !== undefined && !warned.has(name)) {
        warned.add(name);
        const hint = Object.hasOwn(hints, name) ? hints[name] : meant(name, Object.keys(names));
        process.emitWarning(`${where} has no option "${name}" and ignores it; ${hint}`);
      }
    }
  };
}

function meant(given: string, names: readonly string[]): string {
  const longer = names.find((name) => name.startsWith(given) || given.startsWith(name));
  const nearest = longer ?? suggest(given, names);
  return nearest === undefined
    ? `its options are ${names.join(", ")}`
    : `did you mean "${nearest}"?`;
}
