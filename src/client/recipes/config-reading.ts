// Reads a configuration that people may have written by hand, as its schema describes it.
//
// The value of a leaf is JSON if it parses as JSON, else text. This may be wrong: `123` may be
// meant as text, and `"8080"` as a number. So if the schema refuses a field, it is read the other
// way. If that does not fit either, the field keeps its previous value, if it has one, and all
// others are read as usual.

import { isDeepStrictEqual } from "node:util";
import { pathText, type StandardIssue, type StandardSchema } from "../sdk/index.ts";
import {
  isPlainObject,
  keyOfPath,
  type Leaves,
  objectOf,
  parseLeaf,
  pathOfKey,
} from "./config-tree.ts";

/** What is wrong with one value. */
export interface ConfigIssue {
  /** "db.host"; empty for the whole. */
  readonly path: string;
  /** The key that holds it, or would, below the prefix. */
  readonly key: string;
  readonly message: string;
}

/** A configuration that does not fit its schema. */
export class InvalidConfigError extends Error {
  override name = "InvalidConfigError";
  readonly issues: readonly ConfigIssue[];
  /** Where it stands; 0 for one that was to be written. */
  readonly revision: number;

  constructor(prefix: string, revision: number, issues: readonly ConfigIssue[]) {
    const what = issues.map(({ path, message }) => (path === "" ? message : `${path}: ${message}`));
    super(`the configuration at "${prefix}" is invalid: ${what.join("; ")}`);
    this.revision = revision;
    this.issues = issues;
  }
}

/** What a schema makes of leaves. */
export type Reading<Out> =
  | {
      readonly fits: true;
      /** Frozen. */
      readonly value: Out;
      /** What the schema took. */
      readonly input: unknown;
      /** What is wrong with fields that could not be read and have their earlier values. */
      readonly issues: readonly ConfigIssue[];
    }
  | { readonly fits: false; readonly input: unknown; readonly issues: readonly ConfigIssue[] };

/** A field that the schema refused. */
interface Refused {
  readonly issues: readonly ConfigIssue[];
  /** As it was read first. */
  readonly first: unknown;
  /** What stands in its place now. */
  now: "other reading" | "earlier value" | "first reading";
}

type Branch = Record<string, unknown>;

/** `earlier` is the input of a reading that fitted: unreadable fields take their values from it. */
export async function readLeaves<Out>(
  schema: StandardSchema,
  leaves: Leaves,
  earlier?: unknown,
): Promise<Reading<Out>> {
  const input = objectOf(leaves);
  const refused = new Map<string, Refused>();
  // Each field is tried three times at most, so this ends.
  for (;;) {
    const result = await schema["~standard"].validate(input);
    const kept = [...refused.values()].filter(({ now }) => now === "earlier value");
    const issues = kept.flatMap((field) => field.issues);
    if (result.issues === undefined) {
      return { fits: true, value: deepFreeze(result.value) as Out, input, issues };
    }
    const found = result.issues.map((issue) => configIssue(input, issue));
    let isChanged = false;
    for (const key of new Set(found.map((issue) => issue.key))) {
      const field = { key, stored: leaves.get(key), earlier };
      const ofKey = found.filter((issue) => issue.key === key);
      isChanged = tryNext(input, refused, { ...field, issues: ofKey }) || isChanged;
    }
    if (!isChanged) {
      return { fits: false, input, issues: [...issues, ...found] };
    }
  }
}

/**
 * Those of `keys` that the schema takes no notice of, such as the keys of a configuration below a
 * nested prefix. Standard Schema does not list fields, so each is tried with a symbol.
 */
export async function ignoredKeys(
  schema: StandardSchema,
  leaves: Leaves,
  keys: readonly string[],
): Promise<string[]> {
  const ignored: string[] = [];
  const present = keys.filter((key) => leaves.has(key));
  const reading = present.length === 0 ? undefined : await readLeaves(schema, leaves);
  if (reading?.fits !== true) {
    return ignored;
  }
  for (const key of present) {
    const probe = structuredClone(reading.input);
    try {
      setAt(probe, pathOfKey(key), Symbol(key));
      const result = await schema["~standard"].validate(probe);
      if (result.issues === undefined && isDeepStrictEqual(result.value, reading.value)) {
        ignored.push(key);
      }
    } catch {
      // A schema that stumbles over the value has taken notice of it.
    }
  }
  return ignored;
}

/** Puts something else in the place of a refused field; false when nothing is left to try. */
function tryNext(
  input: unknown,
  refused: Map<string, Refused>,
  field: {
    readonly key: string;
    readonly issues: readonly ConfigIssue[];
    readonly stored: string | undefined;
    readonly earlier: unknown;
  },
): boolean {
  const { key, issues, stored, earlier } = field;
  if (key === "") {
    return false;
  }
  const path = pathOfKey(key);
  const known = refused.get(key);
  if (known === undefined) {
    const first = valueAt(input, path);
    const other = otherReading(stored, first);
    refused.set(key, { issues, first, now: "other reading" });
    if (other !== undefined) {
      setAt(input, path, other);
      return true;
    }
  }
  const state = refused.get(key) as Refused;
  if (state.now !== "other reading") {
    return false;
  }
  state.now = earlier === undefined ? "first reading" : "earlier value";
  setAt(input, path, earlier === undefined ? state.first : structuredClone(valueAt(earlier, path)));
  return true;
}

/** JSON as the text that it is, and text in quotes as the JSON that it holds. */
function otherReading(stored: string | undefined, first: unknown): unknown {
  if (typeof first !== "string") {
    return stored ?? JSON.stringify(first);
  }
  const inner = parseLeaf(first);
  return typeof inner === "string" ? undefined : inner;
}

/** With the key of the innermost field that is no part of an array. */
function configIssue(input: unknown, { message, path = [] }: StandardIssue): ConfigIssue {
  const names: string[] = [];
  for (const segment of path) {
    if (!isPlainObject(valueAt(input, names))) {
      break;
    }
    names.push(String(typeof segment === "object" ? segment.key : segment));
  }
  return { path: pathText(path), key: keyOfPath(names), message };
}

function valueAt(input: unknown, path: readonly string[]): unknown {
  let at = input;
  for (const name of path) {
    at = isPlainObject(at) && Object.hasOwn(at, name) ? at[name] : undefined;
  }
  return at;
}

/** The objects above are there. */
function setAt(input: unknown, path: readonly string[], value: unknown): void {
  const above = valueAt(input, path.slice(0, -1)) as Branch;
  const name = path.at(-1) as string;
  if (value === undefined) {
    delete above[name];
    return;
  }
  // Defined, not assigned: a name like "__proto__" is a name.
  const plain = { writable: true, enumerable: true, configurable: true };
  Object.defineProperty(above, name, { ...plain, value });
}

function deepFreeze(value: unknown): unknown {
  const prototype: unknown =
    typeof value === "object" && value !== null ? Object.getPrototypeOf(value) : undefined;
  // Other objects (dates, maps, a library's own) are left as they are.
  if (prototype === Object.prototype || prototype === null || Array.isArray(value)) {
    Object.values(value as object).forEach(deepFreeze);
    Object.freeze(value);
  }
  return value;
}
