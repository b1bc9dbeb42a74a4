// Formats a connection for CLIENT LIST and CLIENT INFO.

import { fromUtf8 } from "../../../../base/index.ts";
import { optionOf } from "../../commands/arguments/arguments.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { idsPerPrefix } from "../../session/clients.ts";
import type { Session } from "../../session/session.ts";
import type { Services } from "../services.ts";

const types = ["NORMAL", "MASTER", "REPLICA", "SLAVE", "PUBSUB"] as const;

export type ClientType = (typeof types)[number];

/** Throws ErrorReply. */
export function parseClientType(given: Uint8Array): ClientType {
  const type = types.find((each) => each === optionOf(given));
  if (type === undefined) {
    throw new ErrorReply(`ERR Unknown client type '${fromUtf8(given)}'`);
  }
  return type;
}

/** Members do not replicate as Redis does, so no connection is a master's or a replica's. */
export function isOfType(session: Session, type: ClientType): boolean {
  return type === (session.isSubscriber ? "PUBSUB" : "NORMAL");
}

type Parts = Pick<Services, "blocked" | "monitors">;

function flagsOf(session: Session, { blocked, monitors }: Parts): string {
  const flags = [
    monitors.has(session) ? "O" : "",
    session.isSubscriber ? "P" : "",
    blocked.has(session) ? "b" : "",
    session.transaction === undefined ? "" : "x",
    session.tracked === undefined ? "" : "t",
    session.tracked?.isRedirectBroken === true ? "R" : "",
    session.tracked?.options.isBroadcast === true ? "B" : "",
    session.refusesEviction ? "e" : "",
    session.touches ? "" : "T",
  ].join("");
  return flags === "" ? "N" : flags;
}

export function describeClient(session: Session, parts: Parts): string {
  const { link, transaction } = session;
  const nowMs = performance.now();
  const secondsSince = (ms: number): number => Math.floor((nowMs - ms) / 1_000);
  const fields: readonly (readonly [string, string | number])[] = [
    ["id", session.id],
    ["addr", link.address],
    ["laddr", link.localAddress],
    ["fd", session.id % idsPerPrefix],
    ["name", session.name],
    ["age", secondsSince(session.sinceMs)],
    ["idle", secondsSince(session.lastMs)],
    ["flags", flagsOf(session, parts)],
    ["db", session.databaseIndex],
    ["sub", session.channels.size],
    ["psub", session.patterns.size],
    ["ssub", session.shardChannels.size],
    ["multi", transaction?.count ?? -1],
    ["watch", session.watched.size],
    ["qbuf", link.readBytes],
    ["qbuf-free", 0],
    ["argv-mem", 0],
    ["multi-mem", transaction?.sizeBytes ?? 0],
    ["rbs", 0],
    ["rbp", 0],
    ["obl", 0],
    ["oll", 0],
    ["omem", link.unsentBytes],
    ["tot-mem", link.unsentBytes],
    ["events", "r"],
    ["cmd", session.lastCommand === "" ? "NULL" : session.lastCommand],
    ["user", session.access.user],
    ["redir", session.tracked?.options.redirect ?? -1],
    ["resp", link.protocolVersion],
    ["lib-name", session.libraryName],
    ["lib-ver", session.libraryVersion],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(" ");
}
