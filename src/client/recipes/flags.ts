// Feature flags: features that are on for everybody, for some subjects, or for a percentage of
// them.
//
//   await using flags = await FeatureFlags.open(store, { lastKnownFile: "flags.json" });
//   if (flags.isOn("new-cart", user.id)) { ... }          // without a round trip
//   await flags.set("new-cart", { enabled: true, percent: 10, include: ["ada"] });
//
// A flag is a key ("flags/new-cart") with JSON, so it can also be set by hand:
//   quoratectl put flags/new-cart '{"enabled":true,"percent":10}'
//
// Guarantees:
// - `isOn` gives the same answer for the same flag, settings and subject in every process and
//   language (`rolloutShare` defines it). A larger `percent` only adds subjects. Each flag
//   selects its own.
// - While the store cannot be reached the last known flags stay. With `lastKnownFile` they also
//   survive a restart. `source` and `freshness` tell where an answer comes from.
// - All processes see changes in the order in which they were made.
// - A flag that cannot be read keeps its last settings. `problems` and a process warning name
//   it.
//
// Costs: one read and one watch for all flags (cache.ts), and a write of the file after each
// change.

import { createHash, randomBytes } from "node:crypto";
import { readFile, rename, writeFile } from "node:fs/promises";
import { type CallOptions, ClientClosedError, optionCheck, timerMs } from "../transport/index.ts";
import { json, type Quorate, text } from "../sdk/index.ts";
import { Cache, type Freshness } from "./cache.ts";
import { withoutMark } from "./config-tree.ts";
import type { AnyStore } from "./contender.ts";
import { notifyAll } from "./notify.ts";

/** The settings of a flag. */
export interface Flag {
  /** If false, the flag is off for everybody. */
  readonly enabled: boolean;
  /** The percentage of subjects for whom the flag is on; 100 by default. */
  readonly percent?: number | undefined;
  /** Subjects for whom the flag is on, regardless of `percent`. */
  readonly include?: readonly string[] | undefined;
  /** Subjects for whom it is off. */
  readonly exclude?: readonly string[] | undefined;
}

export interface FeatureFlagsOptions {
  /** A prefix for the keys of all flags; "flags/" by default. */
  readonly prefix?: string | undefined;
  /** Settings for flags that are unknown, neither in the store nor from an earlier run. */
  readonly defaults?: Readonly<Record<string, Flag>> | undefined;
  /** A file that keeps the last known flags for the next start. */
  readonly lastKnownFile?: string | undefined;
  /**
   * How long `open` waits for the store before it continues without, milliseconds; 2,000 by
   * default.
   */
  readonly waitMs?: number | undefined;
}

const checkOptions = optionCheck<FeatureFlagsOptions>("FeatureFlags.open", {
  prefix: true,
  defaults: true,
  lastKnownFile: true,
  waitMs: true,
});

/** The source of the flags: the store (now or earlier), the file, or only the defaults. */
export type FlagSource = "store" | "file" | "defaults";

/** The change of a flag; undefined where it does not exist. */
export interface FlagChange {
  readonly name: string;
  readonly flag: Flag | undefined;
  readonly before: Flag | undefined;
}

const waitMsDefault = 2_000;
const percentMax = 100;

/**
 * The position of a subject for a flag, from 0 (inclusive) to 1 (exclusive): the first 32 bits of
 * the SHA-256 of the UTF-8 text "<flag>\0<subject>", as a fraction. The flag is on if percent / 100
 * is larger.
 */
export function rolloutShare(name: string, subject: string): number {
  const digest = createHash("sha256").update(`${name}\0${subject}`).digest();
  return digest.readUInt32BE(0) / 2 ** 32;
}

export class FeatureFlags implements AsyncDisposable {
  readonly #store: Quorate;
  readonly #defaults: ReadonlyMap<string, Flag>;
  readonly #file: string | undefined;
  /** Others may write the same file: in this process, or in containers with the same process id. */
  readonly #writerId = randomBytes(4).toString("hex");
  readonly #stop = new AbortController();
  readonly #problems = new Map<string, string>();
  readonly #listeners = new Set<(change: FlagChange) => void>();
  #flags = new Map<string, Flag>();
  #source: FlagSource = "defaults";
  #cache: Cache<string> | undefined;
  #saving: Promise<void> = Promise.resolve();
  #failure: Error | undefined;

  private constructor(anyStore: AnyStore, options: FeatureFlagsOptions) {
    checkOptions(options);
    const { prefix = "flags/", defaults = {}, lastKnownFile } = options;
    this.#store = anyStore.namespace(prefix).withCodec(text);
    this.#defaults = new Map(Object.entries(defaults).map(([name, flag]) => [name, checked(flag)]));
    this.#file = lastKnownFile;
  }

  /**
   * Reads the flags and follows their changes. If the store does not answer in time, the flags of
   * the file or the defaults apply until it does. Rejects with TypeError for invalid defaults, and
   * with ClientError if waiting cannot help.
   */
  static async open(store: AnyStore, options: FeatureFlagsOptions = {}): Promise<FeatureFlags> {
    const flags = new FeatureFlags(store, options);
    await flags.#readFile();
    const opening = flags.#connect();
    const waiting = new AbortController();
    const waited = new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, timerMs(options.waitMs ?? waitMsDefault));
      waiting.signal.addEventListener("abort", () => clearTimeout(timer));
    });
    await Promise.race([opening, waited]);
    waiting.abort();
    if (flags.#failure !== undefined) {
      throw flags.#failure;
    }
    void opening.then(() => {
      if (flags.#failure !== undefined && !(flags.#failure instanceof ClientClosedError)) {
        process.emitWarning(`the flags are not read from the store: ${String(flags.#failure)}`);
      }
    });
    return flags;
  }

  /**
   * Whether a feature is on for a subject, such as a user, a tenant or a machine. Without a
   * subject, it is on only if it is on for everybody. `otherwise` is the answer for an unknown
   * flag.
   */
  isOn(name: string, subject?: string, otherwise = false): boolean {
    const flag = this.get(name);
    if (flag === undefined) {
      return otherwise;
    }
    const { enabled, percent = percentMax, include = [], exclude = [] } = flag;
    if (!enabled) {
      return false;
    }
    if (subject === undefined) {
      return percent === percentMax && exclude.length === 0;
    }
    if (exclude.includes(subject)) {
      return false;
    }
    return include.includes(subject) || rolloutShare(name, subject) < percent / percentMax;
  }

  /** The settings of a flag, or its default. */
  get(name: string): Flag | undefined {
    return this.#flags.get(name) ?? this.#defaults.get(name);
  }

  /** The names of all known flags, sorted. */
  names(): string[] {
    return [...new Set([...this.#flags.keys(), ...this.#defaults.keys()])].sort();
  }

  get source(): FlagSource {
    return this.#source;
  }

  /** How current the flags are; undefined until the store has answered once. */
  get freshness(): Freshness | undefined {
    return this.#cache?.freshness;
  }

  /** The problems of invalid flags in the store, by name. */
  get problems(): ReadonlyMap<string, string> {
    return this.#problems;
  }

  /**
   * Why the flags are no longer updated, for example because a permission was revoked; else
   * undefined.
   */
  get failure(): Error | undefined {
    return this.#failure ?? this.#cache?.failure;
  }

  /** Calls `listener` after each change of a flag. Returns a function that removes the listener. */
  onChange(listener: (change: FlagChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Stores a flag for all processes. Rejects with TypeError for invalid settings, or with
   * ClientError.
   */
  async set(
    name: string,
    flag: Flag,
    call: CallOptions = {},
  ): Promise<{ readonly revision: number }> {
    const { revision } = await this.#store.withCodec(json()).put(name, checked(flag), call);
    await this.#cache?.reached(revision, call.signal);
    return { revision };
  }

  /** Deletes a flag, so that its default applies again. Rejects with ClientError. */
  async remove(name: string, call: CallOptions = {}): Promise<void> {
    const { revision } = await this.#store.delete(name, call);
    await this.#cache?.reached(revision, call.signal);
  }

  /** Ends the updates. The flags stay as they are. Resolves when the file is written. */
  async close(): Promise<void> {
    this.#stop.abort();
    this.#cache?.close();
    await this.#saving;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Never rejects. */
  async #connect(): Promise<void> {
    const { signal } = this.#stop;
    try {
      const cache = await Cache.open(this.#store, { prefix: "" }, { signal });
      this.#cache = cache;
      cache.onChange(() => this.#take(cache));
      this.#take(cache);
    } catch (error) {
      if (!signal.aborted) {
        this.#failure = error instanceof Error ? error : new Error(String(error));
      }
    }
  }

  #take(cache: Cache<string>): void {
    const before = this.#flags;
    const next = new Map<string, Flag>();
    const known = new Map(this.#problems);
    this.#problems.clear();
    for (const { key: name, value } of cache.entries()) {
      try {
        next.set(name, checked(JSON.parse(withoutMark(value))));
      } catch (error) {
        const problem = error instanceof Error ? error.message : String(error);
        this.#problems.set(name, problem);
        if (known.get(name) !== problem) {
          process.emitWarning(`the flag "${name}" in the store is not used: ${problem}`);
        }
        const last = before.get(name);
        if (last !== undefined) {
          next.set(name, last);
        }
      }
    }
    this.#flags = next;
    this.#source = "store";
    for (const name of new Set([...before.keys(), ...next.keys()])) {
      const [flag, old] = [next.get(name), before.get(name)];
      if (JSON.stringify(flag) !== JSON.stringify(old)) {
        notifyAll(this.#listeners, { name, flag, before: old });
      }
    }
    this.#save();
  }

  /** A file that is not there or cannot be read is none; what is wrong with it is a warning. */
  async #readFile(): Promise<void> {
    if (this.#file === undefined) {
      return;
    }
    try {
      const stored = JSON.parse(await readFile(this.#file, "utf8")) as Record<string, unknown>;
      this.#flags = new Map(Object.entries(stored).map(([name, flag]) => [name, checked(flag)]));
      this.#source = "file";
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") {
        process.emitWarning(`flags of before are not read from ${this.#file}: ${String(error)}`);
      }
    }
  }

  /** Writes the file anew; readers see the old one or the new one, whole. */
  #save(): void {
    const file = this.#file;
    if (file === undefined) {
      return;
    }
    const content = JSON.stringify(Object.fromEntries(this.#flags), undefined, 2);
    this.#saving = this.#saving.then(async () => {
      try {
        const fresh = `${file}.${this.#writerId}.new`;
        await writeFile(fresh, `${content}\n`);
        await rename(fresh, file);
      } catch (error) {
        process.emitWarning(`the last known flags are not kept in ${file}: ${String(error)}`);
      }
    });
  }
}

/** Throws TypeError that says what is wrong. */
function checked(value: unknown): Flag {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new TypeError("a flag is an object with `enabled`");
  }
  const { enabled, percent, include, exclude, ...rest } = value as Record<string, unknown>;
  const unknown = Object.keys(rest)[0];
  if (unknown !== undefined) {
    throw new TypeError(`a flag has no \`${unknown}\``);
  }
  if (typeof enabled !== "boolean") {
    throw new TypeError("`enabled` must be true or false");
  }
  if (percent !== undefined) {
    const fits = typeof percent === "number" && percent >= 0 && percent <= percentMax;
    if (!fits) {
      throw new TypeError("`percent` must be a number from 0 to 100");
    }
  }
  for (const [name, list] of Object.entries({ include, exclude })) {
    if (
      list !== undefined &&
      !(Array.isArray(list) && list.every((each) => typeof each === "string"))
    ) {
      throw new TypeError(`\`${name}\` must be a list of texts`);
    }
  }
  return value as Flag;
}
