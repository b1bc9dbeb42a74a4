// Mutants of what stands around the state: front ends, names of files, the leader's clock.

import type { Mutant } from "./mutant.ts";

export const frontEndMutants: readonly Mutant[] = [
  {
    name: "calls-without-login",
    bug: "calls about leases, members and maintenance are served to nobody in particular",
    file: "src/protocols/etcd/call/interceptor.ts",
    find: 'permit(access === "root" ? auth.checkRoot(caller) : auth.checkLogin(caller));',
    replace: 'permit(access === "root" ? undefined : undefined);',
  },
  {
    name: "served-before-joining",
    bug: "a new member judges callers by its empty state, in which there are no users",
    file: "src/admission/admission.ts",
    find: "this.handle.hasJoined ? undefined : this.catchUp()",
    replace: "undefined",
  },
  {
    name: "path-without-slash",
    bug: "a method is found by a path that does not begin with a slash",
    file: "src/net/http2/request-head.ts",
    find: "return this.#targets.get(path) ?? this.#unknown(path);",
    replace:
      "return this.#targets.get(path) ?? this.#targets.get(`/${path}`) ?? this.#unknown(path);",
  },
  {
    name: "lease-starts-again",
    bug: "every new leader counts leases from the whole of their time",
    file: "src/state/lease/lease-table.ts",
    find: "return this.#remaining.get(row) || this.#granted.get(row);",
    replace: "return this.#granted.get(row);",
  },
  {
    name: "name-not-synced",
    bug: "the directory is not synced after a log segment, or the state in use, got its name",
    file: "src/storage/durable-files.ts",
    find: "  await calls.syncDirectory(dirname(to));\n",
    replace: "",
  },
];
