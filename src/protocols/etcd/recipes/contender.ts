// The key of one Lock or Campaign call in the queue under a name.
//
// A client that loses its member asks another one, with the same lease and so for the same key. The
// first member may learn much later that its call was given up, and must not delete the key then:
// the client may hold the lock by now. So a call that takes over a key which has waited writes it
// again, and each call withdraws only what it has written.

import {
  emptyBytes,
  equalBytes,
  isContenderKey,
  type Revision,
  toRevision,
} from "../../../base/index.ts";
import { Compare, CompareTarget, type KeyValue } from "../../../wire/index.ts";
import {
  contenderKey,
  createdAt,
  deleteOp,
  getOp,
  oldestOf,
  pairOf,
  prefixOf,
  putOp,
  type Recipes,
  unknownError,
} from "./recipes.ts";

export class Contender {
  readonly key: Uint8Array;
  createRevision = 0;
  readonly #recipes: Recipes;
  readonly #prefix: Uint8Array;
  readonly #lease: bigint;
  readonly #lostMessage: string;
  #modRevision = 0;

  /** `lostMessage` is the error when its key is gone. */
  constructor(recipes: Recipes, name: Uint8Array, lease: bigint, lostMessage: string) {
    this.#recipes = recipes;
    this.#prefix = prefixOf(name);
    this.#lease = lease;
    this.#lostMessage = lostMessage;
    this.key = contenderKey(this.#prefix, lease);
  }

  /** Without a `value`, a key that is there keeps its own. */
  async enter(value?: Uint8Array): Promise<{ revision: Revision; isOldest: boolean }> {
    const { key } = this;
    const owner = getOp(oldestOf(this.#prefix));
    const { succeeded, responses, revision } = await this.#recipes.txn({
      compare: [createdAt(key, 0)],
      success: [putOp({ key, value: value ?? emptyBytes, lease: this.#lease }), owner],
      failure: [getOp({ key }), owner],
    });
    const before = succeeded ? undefined : pairOf(responses[0]);
    this.createRevision = before?.createRevision ?? revision;
    this.#modRevision = revision;
    const first = pairOf(responses[1]);
    const isNested = first !== undefined && !isContenderKey(first.key, this.#prefix);
    const oldest = isNested ? (await this.#recipes.oldest(this.#prefix)).pair : first;
    const isOldest = oldest?.createRevision === this.createRevision;
    if (before !== undefined) {
      await this.#takeOver(before, value ?? before.value, isOldest);
    }
    return { revision: toRevision(revision), isOldest };
  }

  async #takeOver(before: KeyValue, value: Uint8Array, isOldest: boolean): Promise<void> {
    const { key, createRevision } = this;
    const isSame = isOldest && equalBytes(before.value, value);
    if (isSame && (await this.#recipes.wasAlwaysOldest(this.#prefix, createRevision))) {
      return;
    }
    const { succeeded, revision } = await this.#recipes.txn({
      compare: [createdAt(key, createRevision)],
      success: [putOp({ key, value, lease: this.#lease })],
    });
    if (!succeeded) {
      throw unknownError(this.#lostMessage);
    }
    this.#modRevision = revision;
  }

  /** Resolves with a revision at which its key was the oldest. */
  async waitUntilOldest(signal: AbortSignal): Promise<Revision> {
    await this.#recipes.waitForOlder(this.#prefix, this.createRevision - 1, signal);
    const { pair, revision } = await this.#recipes.first({ key: this.key });
    if (pair?.createRevision !== this.createRevision) {
      throw unknownError(this.#lostMessage);
    }
    return revision;
  }

  async withdraw(): Promise<void> {
    const { key } = this;
    const targetUnion = { kind: "modRevision", value: this.#modRevision } as const;
    await this.#recipes.txnAsSystem({
      compare: [Compare.create({ target: CompareTarget.MOD, key, targetUnion })],
      success: [deleteOp(key)],
    });
  }
}
