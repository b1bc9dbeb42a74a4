// SENTINEL: every member answers as a sentinel that watches one master, the leader.

import { fromUtf8, utf8 } from "../../../../base/index.ts";
import { ErrorReply, MapReply, nullArray, type Reply } from "../../resp/reply.ts";
import { defineSessionCommand, type SessionCommand } from "../command.ts";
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

/** For subcommands that name the master. */
function ofMaster(
  show: (view: ClusterView) => Reply,
  view: "view" | "viewToRoute" = "view",
): SessionCommand["execute"] {
  return async ({ link }, [name], { topology }) => {
    if (name === undefined || fromUtf8(name) !== masterName) {
      throw new ErrorReply("ERR No such master with that name");
    }
    return show(await topology[view](link));
  };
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
      name: "myid",
      arity: 2,
      doc: "Return the ID of this member.",
      execute: async ({ link }, _args, { topology }) => utf8((await topology.view(link)).self.id),
    },
  ],
});
