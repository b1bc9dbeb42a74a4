// CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO: the commands for client-side caching.

import { utf8 } from "../../../../base/index.ts";
import type { Subcommand } from "../command.ts";
import type { Services } from "../services.ts";
import {
  latin1,
  notAnInteger,
  optionOf,
  parseCount,
  syntaxError,
} from "../../commands/arguments/arguments.ts";
import type { Clients } from "../../session/clients.ts";
import type { Session } from "../../session/session.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply, MapReply, SetReply } from "../../resp/reply.ts";
import { prefixBytes, TrackedClient, type TrackingOptions } from "../../tracking/tracked-client.ts";

/** @limit redis: Prefixes that a client tracks. The command fails. */
const prefixesMax = 1_000;

interface Given extends TrackingOptions {
  readonly prefixes: readonly string[];
}

function parseRedirect(clients: Clients, before: number, value: Uint8Array): number {
  if (before !== 0) {
    throw new ErrorReply("ERR A client can only redirect to a single other client");
  }
  const id = parseCount(value, notAnInteger);
  if (clients.get(id) === undefined) {
    throw new ErrorReply("ERR The client ID you want redirect to does not exist");
  }
  return id;
}

function parseOptions(clients: Clients, args: readonly Uint8Array[]): Given {
  const flags = new Set<string>();
  const prefixes: string[] = [];
  let redirect = 0;
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (option === "REDIRECT" && value !== undefined) {
      redirect = parseRedirect(clients, redirect, value);
      at++;
    } else if (option === "PREFIX" && value !== undefined) {
      prefixes.push(latin1(value));
      at++;
    } else if (["BCAST", "OPTIN", "OPTOUT", "NOLOOP"].includes(option)) {
      flags.add(option);
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  if (flags.has("OPTIN") && flags.has("OPTOUT") && !flags.has("BCAST")) {
    throw new ErrorReply("ERR You can't specify both OPTIN mode and OPTOUT mode");
  }
  const optional = flags.has("OPTOUT") ? "optout" : "all";
  return {
    isBroadcast: flags.has("BCAST"),
    choice: flags.has("OPTIN") ? "optin" : optional,
    isNoLoop: flags.has("NOLOOP"),
    redirect,
    prefixes,
  };
}

const beforeDisabling =
  "before disabling tracking for this client, and then re-enabling it with a different mode.";

function checkOptions({ isBroadcast, choice, prefixes }: Given, before?: TrackingOptions): void {
  if (!isBroadcast && prefixes.length > 0) {
    throw new ErrorReply("ERR PREFIX option requires BCAST mode to be enabled");
  }
  if (before !== undefined && before.isBroadcast !== isBroadcast) {
    throw new ErrorReply(`ERR You can't switch BCAST mode on/off ${beforeDisabling}`);
  }
  if (isBroadcast && choice !== "all") {
    throw new ErrorReply("ERR OPTIN and OPTOUT are not compatible with BCAST");
  }
  const choiceBefore = before?.choice ?? "all";
  if (choice !== "all" && choiceBefore !== "all" && choice !== choiceBefore) {
    throw new ErrorReply(`ERR You can't switch OPTIN/OPTOUT mode ${beforeDisabling}`);
  }
}

function checkPrefixes(given: readonly string[], before: ReadonlySet<string>): void {
  if (given.length + before.size > prefixesMax) {
    throw new ErrorReply(`ERR a client can have at most ${prefixesMax} prefixes`);
  }
  const overlaps = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a);
  given.forEach((prefix, at) => {
    const existing = [...before].find((other) => overlaps(prefix, other));
    const other = existing ?? given.slice(at + 1).find((each) => overlaps(prefix, each));
    if (other !== undefined) {
      const kind = existing === undefined ? "another provided" : "an existing";
      throw new ErrorReply(
        `ERR Prefix '${prefix}' overlaps with ${kind} prefix '${other}'. ` +
          "Prefixes for a single client must not overlap.",
      );
    }
  });
}

function track(
  session: Session,
  [mode, ...args]: readonly Uint8Array[],
  {
    admission,
    clients,
    clock,
    tracking,
  }: Pick<Services, "admission" | "clients" | "clock" | "tracking">,
): Answer {
  const { prefixes, ...options } = parseOptions(clients, args);
  const choice = optionOf(mode);
  if (choice === "OFF") {
    session.endTracking();
    return "OK";
  }
  if (choice !== "ON") {
    throw new ErrorReply(syntaxError);
  }
  const { tracked } = session;
  checkOptions({ ...options, prefixes }, tracked?.options);
  checkPrefixes(prefixes, tracked?.prefixes ?? new Set());
  const addedBytes = prefixes.reduce((sum, prefix) => sum + prefixBytes(prefix), 0);
  if (!admission.memory.state.hasCapacityFor(session, addedBytes)) {
    throw new ErrorReply("ERR this member has no memory for further prefixes");
  }
  const parts = { tracking, clients, budget: admission.memory.state, clock };
  session.tracked = tracked ?? new TrackedClient(session, parts, options);
  session.tracked.options = options;
  session.tracked.isRedirectBroken = false;
  if (options.isBroadcast) {
    for (const prefix of prefixes.length === 0 ? [""] : prefixes) {
      session.tracked.addPrefix(prefix);
    }
  }
  return "OK";
}

function cache({ tracked }: Session, [answer]: readonly Uint8Array[]): Answer {
  if (tracked === undefined) {
    throw new ErrorReply(
      "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or " +
        "OPTOUT mode enabled",
    );
  }
  const said = optionOf(answer);
  if (said !== "YES" && said !== "NO") {
    throw new ErrorReply(syntaxError);
  }
  const mode = said === "YES" ? "optin" : "optout";
  if (tracked.options.choice !== mode) {
    throw new ErrorReply(
      `ERR CLIENT CACHING ${said} is only valid when tracking is enabled in ` +
        `${mode.toUpperCase()} mode.`,
    );
  }
  tracked.caching = said === "YES";
  return "OK";
}

function flagsOf(tracked: TrackedClient | undefined): readonly string[] {
  if (tracked === undefined) {
    return ["off"];
  }
  const { options, caching, isRedirectBroken } = tracked;
  return [
    "on",
    options.isBroadcast ? "bcast" : "",
    options.choice === "all" ? "" : options.choice,
    caching === undefined ? "" : `caching-${caching ? "yes" : "no"}`,
    options.isNoLoop ? "noloop" : "",
    isRedirectBroken ? "broken_redirect" : "",
  ].filter((flag) => flag !== "");
}

export const trackingSubcommands: readonly Subcommand[] = [
  {
    name: "tracking",
    arity: -3,
    usage: "(ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...] [OPTIN] [OPTOUT] [NOLOOP]",
    doc: "Tell this connection, or another one, which of the keys that it has read change.",
    execute: track,
  },
  {
    name: "caching",
    arity: 3,
    usage: "(YES|NO)",
    doc: "Say whether the keys of the next command are cached, with OPTIN or OPTOUT.",
    execute: cache,
  },
  {
    name: "getredir",
    arity: 2,
    doc: "Return the client that hears of changes instead: 0 for none, -1 if tracking is off.",
    execute: ({ tracked }) => tracked?.options.redirect ?? -1,
  },
  {
    name: "trackinginfo",
    arity: 2,
    traits: ["report"],
    doc: "Return how keys are tracked for the current connection.",
    execute: ({ tracked }) =>
      new MapReply([
        utf8("flags"),
        new SetReply(flagsOf(tracked).map(utf8)),
        utf8("redirect"),
        tracked?.options.redirect ?? -1,
        utf8("prefixes"),
        [...(tracked?.prefixes ?? [])].map((prefix) => Buffer.from(prefix, "latin1")),
      ]),
  },
];
