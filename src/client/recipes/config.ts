// Configuration: a typed, live view of a prefix.
//
//   const definition = defineConfig(
//     z.object({
//       port: z.number().default(8080),
//       db: z.object({ host: z.string() }),
//     }),
//   );
//   await using config = await definition.open(store, "config/shop/");
//   config.value.db.host                                   // typed, at once
//   config.onChange(({ value, keys }) => ...);
//   await config.update((draft) => { draft.port = 9090; }); // checked before it is written
//   await config.rollback(revision);
//
// Each leaf of the object is a key of its own ("config/shop/db/host") and may be written by hand,
// as JSON or as plain text (config-tree.ts, config-reading.ts). The schema is of any library that
// implements Standard Schema; its defaults are the defaults of the configuration.
//
// Guarantees:
// - `value` always fits the schema and is what the store held at one revision, but for fields that
//   could not be read: they keep their last valid values.
// - Nobody misses an invalid field: `problem` names its path and what is wrong, `onProblem` reports
//   it, and without such a listener it is a process warning.
// - `update` and `rollback` write all their changes in one transaction. If the configuration was
//   changed meanwhile, they compute their changes again.
// - Keys that the schema ignores, as those of "config/shop/staging/", are no change for listeners,
//   and stay as they are in a `rollback` or when `update` returns a new object.
// - While the store cannot be reached the last value stays.
//
// Costs: one read and one watch (cache.ts). An update is one write, of the leaves that differ.
//
// Limits: one update changes at most as many leaves as a transaction takes operations (128).
// After a lost answer it counts as done if its values are there, whoever wrote them: keep counters
// elsewhere. Revisions before the store's last compaction cannot be restored.

import { type CallOptions, ClientError, TooManyOpsError } from "../transport/index.ts";
import {
  type Condition,
  ConflictError,
  type Entry,
  type Quorate,
  type SchemaInput,
  type SchemaOutput,
  type StandardSchema,
  text,
} from "../sdk/index.ts";
import { Cache, type Freshness } from "./cache.ts";
import { type ConfigIssue, ignoredKeys, InvalidConfigError, readLeaves } from "./config-reading.ts";
import { changedKeys, type Leaves, leavesOf } from "./config-tree.ts";
import type { AnyStore } from "./contender.ts";
import { pause, withRetry } from "./retry.ts";
import { notifyAll } from "./notify.ts";

export interface ConfigChange<Out> {
  readonly value: Out;
  readonly before: Out;
  /** The changed keys, without the prefix. */
  readonly keys: readonly string[];
  readonly revision: number;
}

export interface OpenConfigOptions {
  /** Stops waiting for the first value. Later it closes the view. */
  readonly signal?: AbortSignal | undefined;
}

export interface ChangeConfigOptions {
  readonly signal?: AbortSignal | undefined;
}

/** A valid value and its source. */
interface Version<Out> {
  readonly value: Out;
  /** The input that the schema accepted. */
  readonly input: unknown;
  /** The stored leaves. Fields that could not be read have their earlier leaves. */
  readonly leaves: Leaves;
  readonly revision: number;
}

/** The stored configuration, valid or not. */
interface Stored {
  readonly entries: ReadonlyMap<string, Entry<string>>;
  readonly leaves: Leaves;
  readonly revision: number;
}

/**
 * Attempts of an update. Only the loser of a conflict pauses, so on a busy configuration one
 * process may lose many times in a row.
 */
const attemptsMax = 500;
const pauseMsMax = 100;
/** With the condition on the prefix, as many as a transaction takes by default. */
const guardedLeavesMax = 127;

/** A schema for configurations. */
export class ConfigDefinition<Schema extends StandardSchema> {
  readonly schema: Schema;

  constructor(schema: Schema) {
    this.schema = schema;
  }

  /**
   * Opens a view of the keys below `prefix`. Waits while the store cannot be reached. Rejects with
   * InvalidConfigError if the stored configuration is invalid, ClientError if waiting cannot help,
   * or the signal's reason.
   */
  open(
    store: AnyStore,
    prefix: string,
    options: OpenConfigOptions = {},
  ): Promise<LiveConfig<SchemaOutput<Schema>, SchemaInput<Schema>>> {
    type Out = SchemaOutput<Schema>;
    return LiveConfig.open<Out, SchemaInput<Schema>>(this.schema, store, prefix, options);
  }
}

/**
 * Defines a configuration by its schema. If the schema does not accept `{}`, the keys must exist
 * before the configuration is opened.
 */
export function defineConfig<Schema extends StandardSchema>(
  schema: Schema,
): ConfigDefinition<Schema> {
  return new ConfigDefinition(schema);
}

/** A live view of a configuration. */
export class LiveConfig<Out, In = Out> implements AsyncDisposable {
  readonly prefix: string;
  readonly #schema: StandardSchema;
  readonly #store: Quorate;
  readonly #cache: Cache<string>;
  readonly #listeners = new Set<(change: ConfigChange<Out>) => void>();
  readonly #problemListeners = new Set<(problem: InvalidConfigError) => void>();
  #current: Version<Out>;
  #problem: InvalidConfigError | undefined;
  #following: Promise<void> = Promise.resolve();

  private constructor(
    schema: StandardSchema,
    store: Quorate,
    prefix: string,
    cache: Cache<string>,
    first: Version<Out>,
  ) {
    this.#schema = schema;
    this.#store = store;
    this.prefix = prefix;
    this.#cache = cache;
    this.#current = first;
    cache.onChange(() => this.#follow());
    // What changed while the first value was checked.
    this.#follow();
  }

  /** See `ConfigDefinition.open`. */
  static async open<Out, In>(
    schema: StandardSchema,
    anyStore: AnyStore,
    prefix: string,
    options: OpenConfigOptions,
  ): Promise<LiveConfig<Out, In>> {
    const store = anyStore.namespace(prefix).withCodec(text);
    const cache = await Cache.open(store, { prefix: "" }, options);
    try {
      const { leaves, revision } = storedIn(cache);
      const reading = await readLeaves<Out>(schema, leaves);
      if (!reading.fits) {
        throw new InvalidConfigError(prefix, revision, reading.issues);
      }
      const { value, input } = reading;
      const first = { value, input, leaves, revision };
      return new LiveConfig<Out, In>(schema, store, prefix, cache, first);
    } catch (error) {
      cache.close();
      throw error;
    }
  }

  /** The last valid value. It is frozen, and each change creates a new object. */
  get value(): Out {
    return this.#current.value;
  }

  /** The revision of `value`. */
  get revision(): number {
    return this.#current.revision;
  }

  /** What is invalid in the stored configuration; undefined if `value` shows all of it. */
  get problem(): InvalidConfigError | undefined {
    return this.#problem;
  }

  /** How current the view is. */
  get freshness(): Freshness {
    return this.#cache.freshness;
  }

  /** Calls `listener` after each valid change. Returns a function that removes the listener. */
  onChange(listener: (change: ConfigChange<Out>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Calls `listener` after each change while something is invalid. Returns a function that removes
   * the listener.
   */
  onProblem(listener: (problem: InvalidConfigError) => void): () => void {
    this.#problemListeners.add(listener);
    return () => this.#problemListeners.delete(listener);
  }

  /** Resolves when the view has seen the store at `revision` or later, whether valid or not. */
  async reached(revision: number, signal?: AbortSignal): Promise<void> {
    await this.#cache.reached(revision, signal);
    await this.#following;
  }

  /**
   * Changes the configuration. `change` gets the stored configuration without defaults, and
   * modifies it or returns a new one. It may be called several times. Waits while members do not
   * answer, and resolves when the view shows the change. Rejects with what `change` throws,
   * InvalidConfigError if nothing was written, ConflictError, or ClientError, which is `uncertain`
   * if the change may have taken effect.
   */
  async update(
    change: (draft: In) => In | void,
    options: ChangeConfigOptions = {},
  ): Promise<{ readonly revision: number }> {
    return await this.#replace(async ({ leaves }) => {
      const { input } = await readLeaves(this.#schema, leaves);
      const before = leavesOf(input);
      const draft = structuredClone(input) as In;
      const changed = change(draft) ?? draft;
      // What was not changed stays as somebody wrote it.
      const after = new Map(
        [...leavesOf(changed)].map(([key, leaf]) => [
          key,
          before.get(key) === leaf ? (leaves.get(key) ?? leaf) : leaf,
        ]),
      );
      const dropped = changed === draft ? [] : [...leaves.keys()].filter((key) => !after.has(key));
      return withLeavesOf(after, leaves, await ignoredKeys(this.#schema, leaves, dropped));
    }, options);
  }

  /**
   * Restores the configuration of an earlier revision, as a new change. Rejects as `update`, and
   * with CompactedError.
   */
  async rollback(
    revision: number,
    options: ChangeConfigOptions = {},
  ): Promise<{ readonly revision: number }> {
    const then = await this.#leavesAt(revision, options);
    return await this.#replace(
      async ({ leaves }) => withLeavesOf(then, leaves, await this.#ignoredChanges(leaves, then)),
      options,
    );
  }

  /** The configuration at a revision. Rejects with CompactedError or InvalidConfigError. */
  async at(revision: number, options: ChangeConfigOptions = {}): Promise<Out> {
    const leaves = await this.#leavesAt(revision, options);
    return await this.#checked(leaves, revision);
  }

  /** Ends the updates. The value stays. */
  close(): void {
    this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async #leavesAt(revision: number, options: ChangeConfigOptions): Promise<Leaves> {
    const { entries } = await this.#store.range({ prefix: "" }, { revision, ...options }).list();
    return new Map(entries.map(({ key, value }) => [key, value]));
  }

  /** What the schema makes of it, frozen. Rejects with InvalidConfigError. */
  async #checked(leaves: Leaves, revision: number): Promise<Out> {
    const reading = await readLeaves<Out>(this.#schema, leaves);
    if (!reading.fits) {
      throw new InvalidConfigError(this.prefix, revision, reading.issues);
    }
    return reading.value;
  }

  /** The keys that differ, and that the schema ignores on each side that has them. */
  async #ignoredChanges(one: Leaves, other: Leaves): Promise<string[]> {
    let keys = changedKeys(one, other);
    for (const leaves of [one, other]) {
      const ignored = new Set(await ignoredKeys(this.#schema, leaves, keys));
      keys = keys.filter((key) => ignored.has(key) || !leaves.has(key));
    }
    return keys;
  }

  /** Takes what the cache has now, after what it had before. */
  #follow(): void {
    const { leaves, revision } = storedIn(this.#cache);
    this.#following = this.#following.then(async () => {
      const before = this.#current;
      try {
        const reading = await readLeaves<Out>(this.#schema, leaves, before.input);
        this.#report(reading.issues, revision);
        if (reading.fits) {
          const { value, input, issues } = reading;
          const effective = withEarlier(leaves, before.leaves, issues);
          const ignored = await this.#ignoredChanges(before.leaves, effective);
          this.#take({ value, input, leaves: effective, revision }, ignored);
        }
      } catch (error) {
        this.#report([{ path: "", key: "", message: String(error) }], revision);
      }
    });
  }

  /** Tells what is wrong: whoever listens, else a process warning, so that nobody can miss it. */
  #report(issues: readonly ConfigIssue[], revision: number): void {
    const before = this.#problem;
    if (issues.length === 0) {
      this.#problem = undefined;
      return;
    }
    const problem = new InvalidConfigError(this.prefix, revision, issues);
    this.#problem = problem;
    notifyAll(this.#problemListeners, problem);
    if (this.#problemListeners.size === 0 && problem.message !== before?.message) {
      process.emitWarning(`${problem.message}; its last valid value stays in use`);
    }
  }

  #take(next: Version<Out>, ignored: readonly string[]): void {
    const before = this.#current;
    const keys = changedKeys(before.leaves, next.leaves).filter((key) => !ignored.includes(key));
    this.#current = keys.length === 0 ? { ...next, value: before.value } : next;
    if (keys.length > 0) {
      const { value, revision } = next;
      notifyAll(this.#listeners, { value, before: before.value, keys, revision });
    }
  }

  async #replace(
    wanted: (stored: Stored) => Promise<Leaves>,
    options: ChangeConfigOptions,
  ): Promise<{ readonly revision: number }> {
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const stored = storedIn(this.#cache);
      const leaves = await wanted(stored);
      await this.#checked(leaves, 0);
      const keys = keysToWrite(stored.leaves, leaves);
      const { done, revision } = await (keys.length === 0
        ? this.#confirm(stored, options)
        : this.#write(stored, leaves, keys, options));
      await this.reached(revision, options.signal);
      if (done) {
        return { revision };
      }
      await pause(Math.random() * Math.min(pauseMsMax, 2 ** attempt), options.signal);
    }
    throw new ConflictError(attemptsMax);
  }

  /** Nothing is to be written, provided that the view is not behind the store. */
  async #confirm(
    stored: Stored,
    options: ChangeConfigOptions,
  ): Promise<{ readonly done: boolean; readonly revision: number }> {
    const now = await this.#readNow(options);
    const done = changedKeys(stored.leaves, now.leaves).length === 0;
    return { done, revision: done ? stored.revision : now.revision };
  }

  async #write(
    { entries, revision }: Stored,
    leaves: Leaves,
    keys: readonly string[],
    options: ChangeConfigOptions,
  ): Promise<{ readonly done: boolean; readonly revision: number }> {
    const store = this.#store;
    const unchanged = (key: string): Condition =>
      store.when(key).modRevision("=", entries.get(key)?.modRevision ?? 0);
    const operations = keys.map((key) => {
      const leaf = leaves.get(key);
      return leaf === undefined ? store.op.delete(key) : store.op.put(key, leaf);
    });
    // It was checked as a whole. The condition on the prefix sees all but deletions.
    const commit = (guarded: readonly string[], call: CallOptions) =>
      store
        .txn()
        .if(store.when({ prefix: "" }).modRevision("<", revision + 1), ...guarded.map(unchanged))
        .do(...operations)
        .commit(call);
    const guarded = entries.size <= guardedLeavesMax ? [...entries.keys()] : keys;
    /** The last attempt that may have taken place all the same. */
    let unsure: ClientError | undefined;
    const done = await withRetry(async (call) => {
      try {
        return await commit(guarded, call).catch((error: unknown) =>
          error instanceof TooManyOpsError ? commit(keys, call) : Promise.reject(error),
        );
      } catch (error) {
        unsure = error instanceof ClientError && error.uncertain ? error : unsure;
        throw error;
      }
    }, options.signal);
    if (!done.succeeded && unsure !== undefined) {
      // It may have taken place. If what was wanted is there now, that is all that was asked for.
      const { leaves: now } = await this.#readNow(options);
      if (keys.some((key) => now.get(key) !== leaves.get(key))) {
        throw unsure;
      }
      return { done: true, revision: done.revision };
    }
    return { done: done.succeeded, revision: done.revision };
  }

  async #readNow({ signal }: ChangeConfigOptions): Promise<Pick<Stored, "leaves" | "revision">> {
    const range = this.#store.range({ prefix: "" }, { signal });
    const { entries, revision } = await withRetry(() => range.list(), signal);
    return { leaves: new Map(entries.map(({ key, value }) => [key, value])), revision };
  }
}

/**
 * Updates of a large configuration notice each other only by a put. So one that only deletes also
 * writes a leaf again.
 */
function keysToWrite(before: Leaves, after: Leaves): string[] {
  const keys = changedKeys(before, after);
  const onlyDeletes = keys.length > 0 && !keys.some((key) => after.has(key));
  return onlyDeletes && before.size > guardedLeavesMax ? [...keys, ...after.keys().take(1)] : keys;
}

function storedIn(cache: Cache<string>): Stored {
  const entries = new Map([...cache.entries()].map((entry) => [entry.key, entry]));
  const leaves = new Map([...entries].map(([key, { value }]) => [key, value]));
  return { entries, leaves, revision: cache.revision };
}

/** `leaves`, but with `keys` as `source` has or lacks them. */
function withLeavesOf(leaves: Leaves, source: Leaves, keys: readonly string[]): Leaves {
  return new Map([
    ...[...leaves].filter(([key]) => !keys.includes(key)),
    ...[...source].filter(([key]) => keys.includes(key)),
  ]);
}

/** `leaves`, with what was there earlier in the place of fields that could not be read. */
function withEarlier(leaves: Leaves, earlier: Leaves, unreadable: readonly ConfigIssue[]): Leaves {
  if (unreadable.length === 0) {
    return leaves;
  }
  const isUnreadable = (key: string): boolean =>
    unreadable.some((issue) => key === issue.key || key.startsWith(`${issue.key}/`));
  return new Map([
    ...[...leaves].filter(([key]) => !isUnreadable(key)),
    ...[...earlier].filter(([key]) => isUnreadable(key)),
  ]);
}
