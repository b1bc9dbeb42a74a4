// CLUSTER, READONLY, READWRITE, ASKING and ROLE, so that cluster clients work as plain ones do. All
// slots belong to the leader, and no command moves any.

import { fromUtf8, utf8 } from "../../../../base/index.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply, MapReply, type Reply, VerbatimReply } from "../../resp/reply.ts";
import type { Session } from "../../session/session.ts";
import {
  type Context,
  defineSessionCommand,
  defineSessionCommands,
  type SessionCommand,
  type SessionCommandDefinition,
} from "../command.ts";
import type { Services } from "../services.ts";
import { type ClusterMember, type ClusterView, slotCount } from "./cluster-view.ts";
import { slotOf } from "./slots.ts";

const lastSlot = slotCount - 1;
/** Redis' members talk on a port of their own, which its clients never use. */
const busPortDistance = 10_000;

function slots({ leader, followers }: ClusterView): Reply {
  const node = ({ host, port, id }: ClusterMember): Reply => [
    utf8(host),
    port,
    utf8(id),
    new MapReply([]),
  ];
  return [[0, lastSlot, ...[leader, ...followers].filter(({ isDown }) => !isDown).map(node)]];
}

function shards({ leader, followers }: ClusterView): Reply {
  const node = ({ id, host, port, isLeader, isDown, offset }: ClusterMember): Reply =>
    new MapReply([
      utf8("id"),
      utf8(id),
      utf8("port"),
      port,
      utf8("ip"),
      utf8(host),
      utf8("endpoint"),
      utf8(host),
      utf8("role"),
      utf8(isLeader ? "master" : "replica"),
      utf8("replication-offset"),
      offset,
      utf8("health"),
      utf8(isDown ? "fail" : "online"),
    ]);
  const nodes = [leader, ...followers].map(node);
  return [new MapReply([utf8("slots"), [0, lastSlot], utf8("nodes"), nodes])];
}

function lineOf({ leader, term }: ClusterView, member: ClusterMember): string {
  const { id, host, port, isLeader, isSelf, isDown } = member;
  const flags = `${isSelf ? "myself," : ""}${isLeader ? "master" : "slave"}${isDown ? ",fail" : ""}`;
  const master = isLeader ? "-" : leader.id;
  const owned = isLeader ? ` 0-${lastSlot}` : "";
  const place = `${host}:${port}@${port + busPortDistance}`;
  const link = isDown ? "disconnected" : "connected";
  return `${id} ${place} ${flags} ${master} 0 0 ${term} ${link}${owned}`;
}

function nodes(view: ClusterView): Reply {
  const members = [view.leader, ...view.followers];
  return new VerbatimReply(members.map((member) => `${lineOf(view, member)}\n`).join(""));
}

async function replicas(
  { link }: Session,
  [named]: readonly Uint8Array[],
  { topology }: Pick<Services, "topology">,
): Promise<Answer> {
  const view = await topology.view(link);
  const id = fromUtf8(named as Uint8Array);
  if (id !== view.leader.id) {
    const isKnown = view.followers.some((follower) => follower.id === id);
    throw new ErrorReply(
      isKnown ? "ERR The specified node is not a master" : `ERR Unknown node ${id}`,
    );
  }
  return view.followers.map((follower) => utf8(lineOf(view, follower)));
}

function info({ followers, hasLeader, reachedVoters, quorum, term }: ClusterView): Reply {
  // Requests outlast an election, so it is no failure.
  const isOk = hasLeader || reachedVoters >= quorum;
  const fields: readonly (readonly [string, string | number])[] = [
    ["cluster_state", isOk ? "ok" : "fail"],
    ["cluster_slots_assigned", slotCount],
    ["cluster_slots_ok", isOk ? slotCount : 0],
    ["cluster_slots_pfail", 0],
    ["cluster_slots_fail", isOk ? 0 : slotCount],
    ["cluster_known_nodes", followers.length + 1],
    ["cluster_size", 1],
    ["cluster_current_epoch", term],
    ["cluster_my_epoch", term],
  ];
  return new VerbatimReply(fields.map(([name, value]) => `${name}:${value}\r\n`).join(""));
}

function shown(
  show: (view: ClusterView) => Reply,
  view: "view" | "viewToRoute" = "view",
): SessionCommand["execute"] {
  return async ({ link }, _args, { topology }) => show(await topology[view](link));
}

const clusterCommand = defineSessionCommand("cluster", {
  name: "cluster",
  flags: ["loading", "stale"],
  subcommands: [
    {
      name: "slots",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output"],
      doc: "Return which members serve which slots.",
      execute: shown(slots, "viewToRoute"),
    },
    {
      name: "shards",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output"],
      doc: "Return the same, with the state of each member.",
      execute: shown(shards, "viewToRoute"),
    },
    {
      name: "nodes",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output"],
      doc: "Return the members as lines of text.",
      execute: shown(nodes, "viewToRoute"),
    },
    ...["replicas", "slaves"].map((name) => ({
      name,
      arity: 3,
      usage: "<node-id>",
      categories: ["admin", "dangerous"] as const,
      tips: ["nondeterministic_output"] as const,
      doc: "Return the lines of the leader's followers.",
      execute: replicas,
    })),
    {
      name: "info",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output"],
      doc: "Return the state of the cluster.",
      execute: shown(info),
    },
    {
      name: "myid",
      arity: 2,
      doc: "Return the ID of this member.",
      execute: shown(({ self }) => utf8(self.id)),
    },
    {
      name: "myshardid",
      arity: 2,
      tips: ["nondeterministic_output"],
      doc: "Return the ID of the one shard.",
      execute: shown(() => utf8("0".repeat(40))),
    },
    {
      name: "keyslot",
      arity: 3,
      usage: "<key>",
      doc: "Return the slot of a key.",
      execute: (_session, [key = new Uint8Array(0)]) => slotOf(key),
    },
    {
      name: "links",
      arity: 2,
      traits: ["report"],
      tips: ["nondeterministic_output"],
      doc: "Return nothing: members have links of their own.",
      execute: () => [],
    },
  ],
});

function role({ self, leader, followers, hasLeader, offset }: ClusterView): Reply {
  if (!self.isLeader) {
    const state = hasLeader ? "connected" : "connect";
    return [utf8("slave"), utf8(leader.host), leader.port, utf8(state), offset];
  }
  const rows = followers
    .filter(({ isDown }) => !isDown)
    .map((each) => [each.host, String(each.port), String(each.offset)].map((text) => utf8(text)));
  return [utf8("master"), offset, rows];
}

/** Reads are linearizable on every member, so these change none of them. */
const modes = [
  mode("readonly", (session, { node }) => (session.seesReplica = !node.status().isLeader)),
  mode("readwrite", (session) => (session.seesReplica = false)),
  mode("asking"),
];

function mode(
  name: string,
  set?: (session: Session, context: Context) => void,
): SessionCommandDefinition {
  return {
    name,
    arity: 1,
    flags: ["loading", "stale", "fast"],
    categories: ["connection"],
    execute(session, _args, context) {
      set?.(session, context);
      return "OK";
    },
  };
}

/** By this error, clients that probe for a cluster know that there is none. */
function unlessStandalone(command: SessionCommand): SessionCommand {
  return {
    ...command,
    execute: (session, args, context) => {
      if (context.topology.mode === "standalone") {
        throw new ErrorReply("ERR This instance has cluster support disabled");
      }
      return command.execute(session, args, context);
    },
  };
}

export const clusterCommands: readonly SessionCommand[] = [
  ...[clusterCommand, ...defineSessionCommands("cluster", modes)].map(unlessStandalone),
  defineSessionCommand("server", {
    name: "role",
    arity: 1,
    flags: ["noscript", "loading", "stale", "fast"],
    traits: ["report"],
    categories: ["admin", "dangerous"],
    execute: async ({ link }, _args, { topology }) => role(await topology.viewReplication(link)),
  }),
];
