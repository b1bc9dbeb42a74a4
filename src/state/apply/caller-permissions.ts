// Checks the permissions of a command's caller while authentication is on. This depends only on the
// command's envelope and on replicated state, so every member refuses the same commands.
//
// The rules are etcd's (server/etcdserver/apply/auth.go):
// - A transaction needs the permissions for both branches and for the transactions inside them.
// - Comparisons and previous pairs need permission to read.
// - Attaching a key to a lease, and revoking a lease, need permission to write every key of the
//   lease.

import { emptyBytes, toLeaseId } from "../../base/index.ts";
import type { Caller } from "../../base/index.ts";
import type { AuthReader, Refusal } from "../auth/index.ts";
import type { StoreReader } from "../mvcc/contract.ts";
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from "../../wire/index.ts";
import type { PermissionChecker } from "./operation.ts";

/** Answers for one caller. The checks stop at the first refusal. */
export class CallerPermissions implements PermissionChecker {
  readonly #auth: AuthReader;
  readonly #store: StoreReader;
  readonly #caller: Caller | undefined;

  constructor(auth: AuthReader, store: StoreReader, caller: Caller | undefined) {
    this.#auth = auth;
    this.#store = store;
    this.#caller = caller;
  }

  read(key: Uint8Array, rangeEnd: Uint8Array): Refusal {
    return this.#auth.checkRead(this.#caller, key, rangeEnd);
  }

  write(key: Uint8Array, rangeEnd: Uint8Array): Refusal {
    return this.#auth.checkWrite(this.#caller, key, rangeEnd);
  }

  login(): Refusal {
    return this.#auth.checkLogin(this.#caller);
  }

  root(): Refusal {
    return this.#auth.checkRoot(this.#caller);
  }

  /** Or a user of ACL SETUSER, whose present rules the Redis front end has checked. */
  rootOrAclUser(): Refusal {
    const caller = this.#caller;
    if (caller === undefined || this.#auth.user(caller.user)?.acl === undefined) {
      return this.root();
    }
    return caller.authRevision < this.#auth.revision ? "authOldRevision" : undefined;
  }

  put({ key, lease, prevKv }: PutRequest): Refusal {
    return (
      this.write(key, emptyBytes) ??
      (lease === 0n ? undefined : this.lease(lease)) ??
      (prevKv ? this.read(key, emptyBytes) : undefined)
    );
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): Refusal {
    return this.write(key, rangeEnd) ?? (prevKv ? this.read(key, rangeEnd) : undefined);
  }

  /**
   * Writing on all keys of a lease: whoever attaches a key to it, keeps it alive or revokes it
   * decides about them. May throw MissingRecords.
   */
  lease(id: bigint): Refusal {
    if (this.root() === undefined) {
      return undefined;
    }
    const lease = toLeaseId(id);
    return this.#auth.checkWriteAll(this.#caller, (begin, end) =>
      this.#store.hasLeaseKey(lease, begin, end),
    );
  }

  /** Both branches, whichever will run. */
  txn({ compare, success, failure }: TxnRequest): Refusal {
    for (const { key, rangeEnd } of compare) {
      const code = this.read(key, rangeEnd);
      if (code !== undefined) {
        return code;
      }
    }
    return this.#operations(success) ?? this.#operations(failure);
  }

  #operations(operations: readonly RequestOp[]): Refusal {
    for (const { request } of operations) {
      const code = this.#operation(request);
      if (code !== undefined) {
        return code;
      }
    }
    return undefined;
  }

  #operation(operation: RequestOp["request"]): Refusal {
    switch (operation?.kind) {
      case "requestRange":
        return this.read(operation.value.key, operation.value.rangeEnd);
      case "requestPut":
        return this.put(operation.value);
      case "requestDeleteRange":
        return this.deleteRange(operation.value);
      case "requestTxn":
        return this.txn(operation.value);
      default:
        return undefined;
    }
  }
}
