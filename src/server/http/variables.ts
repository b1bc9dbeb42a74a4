// /debug/vars: the values of Go's expvar that etcd shows, as far as they exist here.

import { idToHex } from "../../base/index.ts";
import type { HttpReply } from "../../net/http2/contract.ts";
import type { NodeStatus } from "../../node/handle.ts";
import { jsonReply } from "../../net/http/index.ts";

export function variablesReply(status: NodeStatus): HttpReply {
  const { rss, heapTotal, heapUsed, external } = process.memoryUsage();
  return jsonReply({
    memstats: { Sys: rss, HeapSys: heapTotal, HeapAlloc: heapUsed, External: external },
    "raft.status": {
      id: idToHex(status.memberId),
      term: status.term,
      commit: status.commit,
      lead: idToHex(status.leader),
      raftState: status.isLeader ? "StateLeader" : "StateFollower",
      applied: status.applied,
    },
  });
}
