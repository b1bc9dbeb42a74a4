// SENTINEL: every member answers as a sentinel that watches one master, the leader.

import { fromUtf8, type MemberId, system, utf8 } from "../../../../base/index.ts";
import { errorReplyOf } from "../../errors.ts";
import { ErrorReply, MapReply, nullArray, type Reply } from "../../resp/reply.ts";
import { ask, type Question } from "../clients/other-members.ts";
import { defineSessionCommand, type SessionCommand } from "../command.ts";
import type { Services } from "../services.ts";
import { type ClusterMember, type ClusterView, masterName } from "./cluster-view.ts";

function row(fields: Readonly<Record<string, string | number>>): Reply {
  return new MapReply(
    Object.entries(fields).flatMap(([name, value]) => [utf8(name), utf8(String(value))]),
  );
}

function common(name: string, flags: string, { host, port, id, isDown }: ClusterMember) {
  return {
    name,
    ip: host,
    port,
    runid: id,
    flags: isDown ? `s_down,${flags},disconnected` : flags,
  };
}

function master({ leader, followers, quorum }: ClusterView): Reply {
  return row({
    ...common(masterName, "master", leader),
    "num-slaves": followers.length,
    "num-other-sentinels": followers.length,
    quorum,
  });
}

function replicas({ leader, followers }: ClusterView): Reply {
  return followers.map((each) =>
    row({
      ...common(`${each.host}:${each.port}`, "slave", each),
      "master-link-status": each.isDown ? "err" : "ok",
      "master-host": leader.host,
      "master-port": leader.port,
      "slave-priority": 100,
      "slave-repl-offset": each.offset,
    }),
  );
}

function sentinels({ leader, followers }: ClusterView): Reply {
  return [leader, ...followers]
    .filter(({ isSelf }) => !isSelf)
    .map((each) => row(common(each.id, "sentinel", each)));
}

function checkQuorum({ reachedVoters, quorum }: ClusterView): Reply {
  const usable = `${reachedVoters} usable Sentinels.`;
  return reachedVoters >= quorum
    ? `OK ${usable} Quorum and failover authorization can be reached`
    : new ErrorReply(
        `NOQUORUM ${usable} Not enough available Sentinels to reach the majority and ` +
          "authorize a failover",
      );
}

function checkMasterName(name: Uint8Array | undefined): void {
  if (name === undefined || fromUtf8(name) !== masterName) {
    throw new ErrorReply("ERR No such master with that name");
  }
}

/** For subcommands that name the master. */
function ofMaster(
  show: (view: ClusterView) => Reply,
  view: "view" | "viewToRoute" = "view",
): SessionCommand["execute"] {
  return async ({ link }, [name], { topology }) => {
    checkMasterName(name);
    return show(await topology[view](link));
  };
}

/** To the voter that is furthest. Answers "OK", or the text of an error. */
async function handOver({ node }: Pick<Services, "node">): Promise<string> {
  const members = await node.read(system, false, (state) => state.members());
  const matchOf = (id: MemberId): number => node.peers.matchIndexOf(id) ?? 0;
  const [next] = node.peers
    .connected()
    .filter((id) => members.some((member) => member.id === id && !member.isLearner))
    .toSorted((a, b) => matchOf(b) - matchOf(a));
  if (next === undefined) {
    return "NOGOODSLAVE No suitable replica to promote";
  }
  return node.moveLeader(next).then(
    () => "OK",
    (error: unknown) => errorReplyOf(error).message,
  );
}

export const failoverQuestion: Question<Pick<Services, "node">> = {
  name: "sentinel failover",
  answer: handOver,
};

/** Unlike a sentinel it answers when that is done. */
async function failover(services: Pick<Services, "node">): Promise<Reply> {
  const { node } = services;
  const { isLeader, leader } = node.status();
  const answer = isLeader
    ? await handOver(services)
    : await ask(node.peers, leader, failoverQuestion, []).catch(
        () => "ERR the leader cannot be reached, or is not upgraded yet",
      );
  return answer === "OK" ? answer : new ErrorReply(answer);
}

const replicasOf = {
  arity: 3,
  usage: "<master-name>",
  doc: "Return the followers.",
  execute: ofMaster(replicas),
};

export const sentinelCommand: SessionCommand = defineSessionCommand("sentinel", {
  name: "sentinel",
  flags: ["noscript", "stale"],
  traits: ["opaqueSubcommands", "report"],
  subcommands: [
    {
      name: "get-master-addr-by-name",
      arity: 3,
      usage: "<master-name>",
      doc: `Return the address of the leader, whose name is ${masterName}.`,
      execute: async ({ link }, [name = new Uint8Array(0)], { topology }) => {
        const { leader } = await topology.viewToRoute(link);
        return fromUtf8(name) === masterName
          ? [utf8(leader.host), utf8(String(leader.port))]
          : nullArray;
      },
    },
    {
      name: "masters",
      arity: 2,
      doc: "Return the one master, which is the leader.",
      execute: async ({ link }, _args, { topology }) => [master(await topology.view(link))],
    },
    {
      name: "master",
      arity: 3,
      usage: "<master-name>",
      doc: "Return the state of the leader.",
      execute: ofMaster(master, "viewToRoute"),
    },
    { name: "replicas", ...replicasOf },
    { name: "slaves", ...replicasOf },
    {
      name: "sentinels",
      arity: 3,
      usage: "<master-name>",
      doc: "Return the other members.",
      execute: ofMaster(sentinels),
    },
    {
      name: "ckquorum",
      arity: 3,
      usage: "<master-name>",
      doc: "Say whether a leader can be elected.",
      execute: ofMaster(checkQuorum),
    },
    {
      name: "failover",
      arity: 3,
      flags: ["admin"],
      hasEffect: () => true,
      usage: "<master-name>",
      doc: "Hand the leadership over to another member.",
      execute: (_session, [name], services) => {
        checkMasterName(name);
        return failover(services);
      },
    },
    {
      name: "myid",
      arity: 2,
      doc: "Return the ID of this member.",
      execute: async ({ link }, _args, { topology }) => utf8((await topology.view(link)).self.id),
    },
  ],
});
