// Every parser that reads bytes from outside, save those whose own tests do the same: HTTP/2
// conversations (test/net/http2), raft messages (test/node).

import { callTargets } from "./call-targets.ts";
import { configTargets } from "./config-targets.ts";
import { expressionTargets } from "./expression-targets.ts";
import { fileTargets } from "./file-targets.ts";
import { partiqlTargets } from "./partiql-targets.ts";
import { peerTargets } from "./peer-targets.ts";
import { proposalTargets } from "./proposal-targets.ts";
import { memcachedTargets } from "./memcached-targets.ts";
import { redisImportTargets } from "./redis-import-targets.ts";
import { redisTargets } from "./redis-targets.ts";
import { requestTargets } from "./request-targets.ts";
import { storageTargets } from "./storage-targets.ts";
import type { Target } from "./target.ts";
import { wireTargets } from "./wire-targets.ts";

export const targets: readonly Target[] = [
  ...wireTargets,
  ...peerTargets,
  ...callTargets,
  ...proposalTargets,
  ...storageTargets,
  ...configTargets,
  ...requestTargets,
  ...memcachedTargets,
  ...redisTargets,
  ...redisImportTargets,
  ...fileTargets,
  ...expressionTargets,
  ...partiqlTargets,
];
