// elect campaigns in an election and leads until it is interrupted, or observes the leader.

import { isContenderKey } from "../../../base/index.ts";
import { type Client, findContender, prefixRange } from "../../../client/transport/index.ts";
import { type KeyValue, RangeResponse, type ResponseHeader } from "../../../wire/index.ts";
import { type Arguments, type Context, isSet, positionals } from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import { bytesOf } from "../../terminal/raw-text.ts";
import { awaitPredecessors, enter, firstOf, Session } from "../../session.ts";
import { boolFlag, type Verb } from "../../command-line/verb.ts";

const ttlSeconds = 60;

async function elect(context: Context, argv: Arguments): Promise<void> {
  const [name, proposal, ...rest] = positionals(argv);
  const listen = isSet(argv, "listen");
  const bad = (message: string): CommandError => new CommandError(exitCodes.badArguments, message);
  if (name === undefined || rest.length > 0) {
    throw bad("elect takes one election name argument and an optional proposal argument");
  }
  if (proposal === undefined) {
    if (!listen) {
      throw bad("no proposal argument but -l not set");
    }
    return observe(context, name);
  }
  if (listen) {
    throw bad("proposal given but -l is set");
  }
  return campaign(context, name, proposal);
}

async function campaign(context: Context, name: string, proposal: string): Promise<void> {
  const printer = context.printer();
  const { client } = context;
  await using session = await orFail(Session.open(client, ttlSeconds));
  const interruption = context.io.interruption();
  const contender = await orFail(enter(client, session, name, bytesOf(proposal)));
  try {
    const revision = await awaitPredecessors(client, name, contender, session, interruption);
    session.endWith(contender, revision);
    printer.get(await orFail(client.range({ key: contender.key })));
    await firstOf(interruption, session.over);
    if (!interruption.aborted) {
      throw new CommandError(exitCodes.error, "elect: session expired");
    }
  } finally {
    await client.deleteRange({ key: contender.key }).catch(() => {});
  }
}

async function observe(context: Context, name: string): Promise<void> {
  const printer = context.printer();
  const interruption = context.io.interruption();
  const print = (header: ResponseHeader | undefined, kv: KeyValue): void =>
    printer.get(RangeResponse.create({ header, kvs: [kv] }));
  try {
    while (!interruption.aborted) {
      await followLeader(context.client, name, interruption, print);
    }
  } catch (error) {
    if (!interruption.aborted) {
      throw error;
    }
  }
}

type Print = (header: ResponseHeader | undefined, kv: KeyValue) => void;

/** Prints the leader and what it proclaims, until it leads no longer. */
async function followLeader(
  client: Client,
  name: string,
  signal: AbortSignal,
  print: Print,
): Promise<void> {
  const prefix = bytesOf(`${name}/`);
  const range = prefixRange(prefix);
  const first = await orFail(findContender((request) => client.range(request, { signal }), prefix));
  let revision = first.header?.revision ?? 0;
  let leader = first.contender;
  let header = first.header;
  if (leader === undefined) {
    await using arrivals = client.watch({ ...range, startRevision: revision + 1 }, { signal });
    for await (const reply of arrivals) {
      leader = reply.events.find(
        ({ type, kv }) => type === 0 && kv !== undefined && isContenderKey(kv.key, prefix),
      )?.kv;
      if (leader !== undefined) {
        header = reply.header;
        revision = leader.modRevision;
        break;
      }
    }
  }
  if (leader === undefined) {
    return;
  }
  print(header, leader);
  await using changes = client.watch({ key: leader.key, startRevision: revision + 1 }, { signal });
  for await (const reply of changes) {
    for (const { type, kv } of reply.events) {
      if (type === 1) {
        return;
      }
      if (kv !== undefined) {
        print(reply.header, kv);
      }
    }
  }
}

export const electVerbs: readonly Verb[] = [
  {
    name: "elect",
    usage: "<election> [proposal]",
    doc: "Campaign in an election and lead until interrupted, or observe the leader",
    examples: ["elect scheduler host-1", "elect scheduler --listen"],
    flags: [boolFlag("listen", "Print the leader and each change", { short: "l" })],
    run: elect,
  },
];
