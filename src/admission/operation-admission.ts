// Decides whether operations on the data store may be proposed or read now. In this order: the
// caller's permissions, the feature level, the protocol's own reasons, and the quota. Operations
// wait where the level can be raised, or eviction and removal are about to free space.
//
// Permissions and the level are checked again where an entry is applied. This check keeps what
// would fail out of the log, and gives each operation of a batch a refusal of its own.

import type { Caller } from "../base/index.ts";
import type { AuthReader, DataQuota, NodeHandle, PermissionChecker } from "../node/handle.ts";

export type KeyPermissions = Pick<PermissionChecker, "read" | "write">;

/** As this member knows them now; not for an entry of the log. */
export function permissionsOf(auth: AuthReader, caller: Caller): KeyPermissions {
  return {
    read: (key, rangeEnd) => auth.checkRead(auth.renewed(caller), key, rangeEnd),
    write: (key, rangeEnd) => auth.checkWrite(auth.renewed(caller), key, rangeEnd),
  };
}

/** What a protocol tells of its operations, and its words for the refusals. */
export interface AdmissionRules<Operation, Refusal> {
  readonly noSpace: Refusal;
  /** Why its caller may not; `permissions` is undefined while authentication is off. */
  denialOf(operation: Operation, permissions: KeyPermissions | undefined): Refusal | undefined;
  /** Left out while all operations of the protocol are known to the previous release. */
  readonly featureLevel?: {
    /** The lowest one at which all members execute it alike. */
    readonly of: (operation: Operation) => number;
    readonly refusal: Refusal;
  };
  ownRefusalOf(operation: Operation): Refusal | undefined;
  /**
   * What it stores; undefined for one that is taken at a full quota, such as a read or a delete.
   */
  addedBytesOf(operation: Operation): number | undefined;
  /**
   * The size of one that may or may not store something, as a script; undefined for others. It is
   * never refused here, but waits while the quota is full and space is being freed.
   */
  mayAddBytesOf?(operation: Operation): number | undefined;
}

/** One for each operation; undefined for those that are admitted. */
export type Refusals<Refusal> = readonly (Refusal | undefined)[];

export type Quota = Pick<DataQuota, "hasSpaceFor" | "waitForSpace">;

export class OperationAdmission<Operation, Refusal> {
  readonly #node: Pick<NodeHandle, "auth" | "features">;
  readonly #quota: Quota;
  readonly #rules: AdmissionRules<Operation, Refusal>;

  constructor(
    node: Pick<NodeHandle, "auth" | "features">,
    quota: Quota,
    rules: AdmissionRules<Operation, Refusal>,
  ) {
    this.#node = node;
    this.#quota = quota;
    this.#rules = rules;
  }

  /**
   * Undefined when all are admitted, which holds for this tick only. A promise resolves when they
   * should be checked again, and rejects with QuorateError in an outage.
   */
  check(
    caller: Caller,
    operations: readonly Operation[],
  ): Refusals<Refusal> | Promise<void> | undefined {
    const { auth } = this.#node;
    const permissions = auth.enabled ? permissionsOf(auth, caller) : undefined;
    let refusals: (Refusal | undefined)[] | undefined;
    for (let at = 0; at < operations.length; at++) {
      const refusal = this.#refusalOf(operations[at] as Operation, permissions);
      if (refusal !== undefined) {
        refusals ??= operations.map(() => undefined);
        refusals[at] = refusal;
      }
    }
    return this.#waitFor(operations, refusals) ?? refusals;
  }

  #refusalOf(operation: Operation, permissions: KeyPermissions | undefined): Refusal | undefined {
    const rules = this.#rules;
    const { featureLevel } = rules;
    const refusal =
      rules.denialOf(operation, permissions) ??
      (featureLevel !== undefined && featureLevel.of(operation) > this.#node.features.level
        ? featureLevel.refusal
        : rules.ownRefusalOf(operation));
    const addedBytes = refusal === undefined ? rules.addedBytesOf(operation) : undefined;
    return addedBytes === undefined || this.#quota.hasSpaceFor(addedBytes)
      ? refusal
      : rules.noSpace;
  }

  #waitFor(
    operations: readonly Operation[],
    refusals: Refusals<Refusal> | undefined,
  ): Promise<void> | undefined {
    const rules = this.#rules;
    const isLevelTooLow =
      rules.featureLevel !== undefined && refusals?.includes(rules.featureLevel.refusal) === true;
    const advanced = isLevelTooLow ? this.#node.features.advance() : undefined;
    const isFull = !this.#quota.hasSpaceFor(0);
    if (advanced !== undefined || (!isFull && refusals?.includes(rules.noSpace) !== true)) {
      return advanced;
    }
    const sizesBytes = operations.flatMap((operation, at) => {
      if (refusals?.[at] === rules.noSpace) {
        return [rules.addedBytesOf(operation) ?? 0];
      }
      const sizeBytes = isFull ? rules.mayAddBytesOf?.(operation) : undefined;
      // With 0 it waits even if it is too large for the space that will be freed.
      return sizeBytes === undefined ? [] : [sizeBytes, 0];
    });
    return sizesBytes.length === 0 ? undefined : this.#quota.waitForSpace(sizesBytes);
  }
}
