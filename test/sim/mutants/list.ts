// Bugs that other systems shipped, planted into a copy of the sources: each a small change of one
// place. A place that cannot be found any more is an error, so the list ages with the code.

import { authMutants } from "./auth.ts";
import { dataMutants } from "./data.ts";
import { diskMutants } from "./disks.ts";
import { frontEndMutants } from "./front-ends.ts";
import type { Mutant } from "./mutant.ts";
import { raftMutants } from "./raft.ts";
import { readLeaseMutants } from "./read-lease.ts";
import { stateMutants } from "./state.ts";
import { tableMutants } from "./tables.ts";

export const mutants: readonly Mutant[] = [
  ...raftMutants,
  ...readLeaseMutants,
  ...stateMutants,
  ...authMutants,
  ...frontEndMutants,
  ...diskMutants,
  ...dataMutants,
  ...tableMutants,
];
