// Mutants of authentication: who may do what, and from when on.

import type { Mutant } from "./mutant.ts";

export const authMutants: readonly Mutant[] = [
  {
    name: "put-in-txn-unchecked",
    bug: "a put inside a txn is not checked where it is applied",
    file: "src/state/apply/caller-permissions.ts",
    find: "return this.put(operation.value);",
    replace: "return undefined;",
  },
  {
    name: "nested-txn-unchecked",
    bug: "what a txn inside a txn does is not checked",
    file: "src/state/apply/caller-permissions.ts",
    find: "return this.txn(operation.value);",
    replace: "return undefined;",
  },
  {
    name: "old-auth-revision-passes",
    bug: "a caller known at an older auth revision is not refused",
    file: "src/state/auth/auth-store.ts",
    find: "if (caller.authRevision < this.#revision) {",
    replace: "if (caller.authRevision < 0) {",
  },
  {
    name: "permissions-kept",
    bug: "what a user may do is remembered over changes of users and roles",
    file: "src/state/auth/auth-store.ts",
    find: "    this.#permissions.clear();\n",
    replace: "",
  },
  {
    name: "token-outlives-password",
    bug: "tokens of a user stay good when the password is changed",
    file: "src/state/auth/auth-store.ts",
    find: "    this.tokens.dropUser(name);\n    const kept",
    replace: "    const kept",
  },
  {
    name: "token-for-old-password",
    bug: "a token is issued although something has changed since the password was looked at",
    file: "src/state/auth/auth-store.ts",
    find: "if (authRevision !== this.#revision) {",
    replace: "if (authRevision > this.#revision) {",
  },
  {
    name: "deleted-user-returns",
    bug: "a user that was deleted is there again after a restart",
    file: "src/state/auth/auth-store.ts",
    find: "    this.#dirtyUsers.add(name);\n    this.tokens.dropUser(name);\n",
    replace: "    this.tokens.dropUser(name);\n",
  },
  {
    name: "grant-has-no-end",
    bug: "a grant on one key allows a watch from that key on",
    file: "src/state/auth/intervals.ts",
    find: "compareEnds(interval.end, candidate.end) <= 0",
    replace: "(interval.end === undefined || compareEnds(interval.end, candidate.end) <= 0)",
  },
];
