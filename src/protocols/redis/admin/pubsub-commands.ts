// SUBSCRIBE, PUBLISH and PUBSUB.

import { timeoutMsMin } from "../../../admission/index.ts";
import { utf8 } from "../../../base/index.ts";
import { type Args, optionOf } from "../commands/arguments/arguments.ts";
import type { Command, ScriptClient } from "../commands/command.ts";
import { keysAt } from "../commands/key-specs.ts";
import {
  publishAmongCommands,
  publishingCommands,
  usesShardChannels,
} from "../commands/publishing.ts";
import { notAllowed, unknownCommand, wrongArityInScript } from "../commands/scripts/errors.ts";
import {
  askChannels,
  askCounts,
  askPatternCount,
  askReceivers,
  tooManyPatterns,
} from "../commands/scripts/queries.ts";
import { writeInReadOnlyScript } from "../commands/scripts/runner.ts";
import { fitsArity, type Metadata } from "../commands/spec.ts";
import type { DataCommand, SubscriptionKind } from "../executor/contract.ts";
import { checkPatternLength } from "../glob.ts";
import type { Subscriptions } from "../pubsub/subscriptions.ts";
import { type Answer, Pushes } from "../resp/answer.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import { isFailoverChannel } from "./cluster/failover-notifier.ts";
import {
  defineSessionCommands,
  type SessionCommand,
  type SessionCommandDefinition,
} from "./command.ts";
import type { Services } from "./services.ts";

const channelRefused = "NOPERM No permissions to access a channel";

/** Shard channels are counted apart. */
function countOf(session: Session, kind: SubscriptionKind): number {
  return kind === "shardChannels" ? session.shardChannels.size : session.subscriptionCount;
}

/**
 * A member that lags is about to apply old messages, which a client that has reconnected may have
 * heard already. The wait ends without an error, since clients do not subscribe again after one.
 */
function pastOldMessages({
  clock,
  node,
}: Pick<Services, "clock" | "node">): Promise<void> | undefined {
  const current = node.operations.catchUp();
  if (current === undefined) {
    return undefined;
  }
  return new Promise((resolve) => {
    const timer = clock.after(timeoutMsMin, resolve);
    void current.then(resolve).then(() => timer.cancel());
  });
}

/** Changes subscriptions when the messages that were published before have been delivered. */
function inOrder(
  session: Session,
  subscriptions: Subscriptions,
  change: () => Answer,
): Answer | Promise<Answer> {
  const delivered = subscriptions.delivered();
  return delivered === undefined
    ? change()
    : delivered.then(() => (session.link.isEnding ? undefined : change()));
}

function subscriptionMetadata(
  use: "subscribe" | "unsubscribe",
  kind: SubscriptionKind,
): Partial<Metadata> {
  return {
    flags: ["pubsub", "noscript", "loading", "stale"],
    traits: ["allowedWhileSubscribed"],
    keys: kind === "shardChannels" ? [keysAt(1, -1, "not_key")] : [],
    channels: { use, kind },
  };
}

function subscribe(name: string, kind: SubscriptionKind): SessionCommandDefinition {
  const add = (
    session: Session,
    names: readonly Uint8Array[],
    { failovers, subscriptions }: Pick<Services, "failovers" | "subscriptions">,
  ): Answer => {
    if (!names.every((each) => session.access.maySubscribe(kind, each))) {
      throw new ErrorReply(channelRefused);
    }
    if (!subscriptions.hasRoomFor(session, kind, names)) {
      throw new ErrorReply("ERR this member has no memory for further subscriptions");
    }
    const confirmations = names.map((each) => {
      subscriptions.add(session, kind, each);
      return [utf8(name), each, countOf(session, kind)];
    });
    failovers.subscribed(session);
    return new Pushes(confirmations);
  };
  return {
    name,
    arity: -2,
    ...subscriptionMetadata("subscribe", kind),
    execute: (session, names, services) => {
      if (kind === "patterns") {
        names.forEach(checkPatternLength);
      }
      const isUrgent = session.isSubscriber || names.some(isFailoverChannel);
      const past = isUrgent ? undefined : pastOldMessages(services);
      const addInOrder = () =>
        inOrder(session, services.subscriptions, () => add(session, names, services));
      return past === undefined
        ? addInOrder()
        : past.then(() => (session.link.isEnding ? undefined : addInOrder()));
    },
  };
}

function unsubscribe(name: string, kind: SubscriptionKind): SessionCommandDefinition {
  const remove = (
    session: Session,
    given: readonly Uint8Array[],
    subscriptions: Subscriptions,
  ): Answer => {
    const names =
      given.length === 0 ? [...session[kind]].map((text) => Buffer.from(text, "latin1")) : given;
    if (names.length === 0) {
      return new Pushes([[utf8(name), null, countOf(session, kind)]]);
    }
    return new Pushes(
      names.map((each): readonly Reply[] => {
        subscriptions.remove(session, kind, each);
        return [utf8(name), each, countOf(session, kind)];
      }),
    );
  };
  return {
    name,
    arity: -1,
    ...subscriptionMetadata("unsubscribe", kind),
    execute: (session, given, { subscriptions }) =>
      inOrder(session, subscriptions, () => remove(session, given, subscriptions)),
  };
}

/** `logged` is its form among the commands on data. */
function publish(logged: Command): SessionCommandDefinition {
  const { name, arity } = logged;
  const isSharded = usesShardChannels(logged);
  return {
    name,
    arity,
    channels: { use: "publish", kind: isSharded ? "shardChannels" : "channels" },
    keys: isSharded ? "not_key" : [],
    flags: ["pubsub", "loading", "stale", "fast"],
    inScript({ environment, isReadOnly }, args, usesReply) {
      if (isReadOnly) {
        return writeInReadOnlyScript;
      }
      const message = publishAmongCommands(environment, args, isSharded);
      // Asking for the count would cost a second log entry.
      return usesReply
        ? (environment.receiversOf(message) ??
            askReceivers(environment, message.channel, isSharded))
        : 0;
    },
    // Only EXEC calls it, behind a change of subscriptions. Otherwise it is a data command.
    execute: async ({ access }, args, { commands, executor, subscriptions }) => {
      const [channel = new Uint8Array(0), text = channel] = args;
      const message = { channel, text, isSharded };
      const own = subscriptions.countInOrder(() => subscriptions.receivers(message));
      const command = access.checked<DataCommand>(
        { databaseIndex: 0, name, args },
        commands.named(name),
        args,
      );
      const [reply] = await executor.commands.run(access.caller, [command]);
      if (reply instanceof ErrorReply) {
        return reply;
      }
      // By now the others have told of those who subscribed before the message was sent.
      const others = subscriptions.countInOrder(() => subscriptions.remote.receivers(message));
      return (await own) + (await others);
    },
  };
}

function counts(kind: SubscriptionKind): SessionCommand["execute"] {
  // Cluster clients add up what the master and its replicas answer.
  return ({ seesReplica }, names, { subscriptions }) =>
    names.flatMap((name) => [name, seesReplica ? 0 : subscriptions.allCount(kind, name)]);
}

function listing(kind: SubscriptionKind, name: string): SessionCommand["execute"] {
  return (_session, patterns, { subscriptions }) => {
    if (patterns.length > 1) {
      throw tooManyPatterns(name);
    }
    patterns.forEach(checkPatternLength);
    return subscriptions.names(kind, patterns[0]);
  };
}

function pubsubInScript(client: ScriptClient, args: Args, usesReply: boolean): Reply {
  const container = client.environment.connectionCommandOf("pubsub");
  const subcommand = container?.subcommands?.get(optionOf(args[0]));
  if (subcommand?.inScript === undefined) {
    return subcommand === undefined ? unknownCommand : notAllowed;
  }
  return fitsArity(subcommand, args)
    ? subcommand.inScript(client, args.slice(1), usesReply)
    : wrongArityInScript;
}

export const pubsubCommands: readonly SessionCommand[] = defineSessionCommands("pubsub", [
  subscribe("subscribe", "channels"),
  subscribe("psubscribe", "patterns"),
  {
    ...subscribe("ssubscribe", "shardChannels"),
    refusalInTransaction: "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client",
  },
  unsubscribe("unsubscribe", "channels"),
  unsubscribe("punsubscribe", "patterns"),
  unsubscribe("sunsubscribe", "shardChannels"),
  ...publishingCommands.map(publish),
  {
    name: "pubsub",
    flags: ["pubsub", "loading", "stale"],
    traits: ["report"],
    inScript: pubsubInScript,
    subcommands: [
      {
        name: "channels",
        arity: -2,
        inScript: ({ environment }, args) => askChannels(environment, "channels", args),
        usage: "[<pattern>]",
        doc: "Return the channels that have subscribers.",
        execute: listing("channels", "CHANNELS"),
      },
      {
        name: "numsub",
        arity: -2,
        inScript: ({ environment }, args) => askCounts(environment, "numsub", args),
        usage: "[<channel> ...]",
        doc: "Return how many subscribers each channel has, patterns aside.",
        execute: counts("channels"),
      },
      {
        name: "numpat",
        arity: 2,
        inScript: ({ environment }) => askPatternCount(environment),
        doc: "Return how many patterns have subscribers.",
        execute: (_session, _args, { subscriptions }) =>
          subscriptions.distinctNameCount("patterns"),
      },
      {
        name: "shardchannels",
        arity: -2,
        inScript: ({ environment }, args) => askChannels(environment, "shardchannels", args),
        usage: "[<pattern>]",
        doc: "Return the shard channels that have subscribers.",
        execute: listing("shardChannels", "SHARDCHANNELS"),
      },
      {
        name: "shardnumsub",
        arity: -2,
        inScript: ({ environment }, args) => askCounts(environment, "shardnumsub", args),
        usage: "[<channel> ...]",
        doc: "Return how many subscribers each shard channel has.",
        execute: counts("shardChannels"),
      },
    ],
  },
]);
