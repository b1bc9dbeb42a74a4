// SUBSCRIBE, PUBLISH and PUBSUB.

import { utf8 } from "../../../base/index.ts";
import { timeoutMsMin } from "../../../admission/index.ts";
import { tooManyPatterns } from "../commands/scripts/script-queries.ts";
import type { Message } from "../executor/data-access.ts";
import { checkPatternLength } from "../glob.ts";
import type { SubscriptionKind } from "./subscription-kinds.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { type Answer, container, Pushes, type SessionCommand } from "../admin/command.ts";
import { isFailoverChannel } from "../admin/cluster/failover-news.ts";
import type { Session } from "../connection/session.ts";

const channelRefused = "NOPERM No permissions to access a channel";

/** Shard channels are counted apart. */
function countOf(session: Session, kind: SubscriptionKind): number {
  return kind === "shardChannels" ? session.shardChannels.size : session.subscriptionCount;
}

/**
 * A member that lags is about to apply old messages, which a client that has reconnected may have
 * heard already. The wait ends without an error, since clients do not subscribe again after one.
 */
function pastOldMessages({ member }: Session): Promise<void> | undefined {
  const current = member.requests.handle.operations.catchUp();
  if (current === undefined) {
    return undefined;
  }
  return new Promise((resolve) => {
    const timer = member.clock.after(timeoutMsMin, resolve);
    void current.then(resolve).then(() => timer.cancel());
  });
}

/** Changes subscriptions when the messages that were published before have been delivered. */
function inOrder(session: Session, change: () => Answer): Answer | Promise<Answer> {
  const delivered = session.member.subscriptions.delivered();
  return delivered === undefined
    ? change()
    : delivered.then(() => (session.link.isEnding ? undefined : change()));
}

function subscribe(name: string, kind: SubscriptionKind): SessionCommand {
  const add = (session: Session, names: readonly Uint8Array[]): Answer => {
    if (!names.every((each) => session.mayHear(kind, each))) {
      throw new ErrorReply(channelRefused);
    }
    if (!session.member.subscriptions.hasRoomFor(session, kind, names)) {
      throw new ErrorReply("ERR this member has no memory for further subscriptions");
    }
    const confirmations = names.map((each) => {
      session.member.subscriptions.add(session, kind, each);
      return [utf8(name), each, countOf(session, kind)];
    });
    session.member.failoverNews.subscribed(session);
    return new Pushes(confirmations);
  };
  return {
    name,
    arity: -2,
    group: "pubsub",
    flags: ["pubsub", "noscript", "loading", "stale"],
    execute: (session, names) => {
      if (kind === "patterns") {
        names.forEach(checkPatternLength);
      }
      const isUrgent = session.isSubscriber || names.some(isFailoverChannel);
      const past = isUrgent ? undefined : pastOldMessages(session);
      const addInOrder = () => inOrder(session, () => add(session, names));
      return past === undefined
        ? addInOrder()
        : past.then(() => (session.link.isEnding ? undefined : addInOrder()));
    },
  };
}

function unsubscribe(name: string, kind: SubscriptionKind): SessionCommand {
  const remove = (session: Session, given: readonly Uint8Array[]): Answer => {
    const names =
      given.length === 0 ? [...session[kind]].map((text) => Buffer.from(text, "latin1")) : given;
    if (names.length === 0) {
      return new Pushes([[utf8(name), null, countOf(session, kind)]]);
    }
    return new Pushes(
      names.map((each): readonly Reply[] => {
        session.member.subscriptions.remove(session, kind, each);
        return [utf8(name), each, countOf(session, kind)];
      }),
    );
  };
  return {
    name,
    arity: -1,
    group: "pubsub",
    flags: ["pubsub", "noscript", "loading", "stale"],
    execute: (session, given) => inOrder(session, () => remove(session, given)),
  };
}

function publish(name: string, isSharded: boolean): SessionCommand {
  return {
    name,
    arity: 3,
    group: "pubsub",
    flags: ["pubsub", "loading", "stale", "fast"],
    execute: async (session, args) => {
      const { caller, member } = session;
      const [channel = new Uint8Array(0), text = channel] = args;
      const message = session.checked<Message>({ channel, text, isSharded }, name, args);
      const { subscriptions } = member;
      const own = subscriptions.countInTurn(() => subscriptions.receivers(message));
      await member.data.publish(caller, message);
      // By now the others have told of those who subscribed before the message was sent.
      const others = subscriptions.countInTurn(() => subscriptions.remote.receivers(message));
      return (await own) + (await others);
    },
  };
}

function counts(session: Session, kind: SubscriptionKind, names: readonly Uint8Array[]): Reply {
  const { subscriptions } = session.member;
  // Cluster clients add up what the master and its replicas answer.
  const countOn = (name: Uint8Array): number =>
    session.seesReplica ? 0 : subscriptions.allCount(kind, name);
  return names.flatMap((name) => [name, countOn(name)]);
}

function listing(kind: SubscriptionKind, name: string): SessionCommand["execute"] {
  return ({ member }, patterns) => {
    if (patterns.length > 1) {
      throw tooManyPatterns(name);
    }
    patterns.forEach(checkPatternLength);
    return member.subscriptions.names(kind, patterns[0]);
  };
}

export const pubsubCommands: readonly SessionCommand[] = [
  subscribe("subscribe", "channels"),
  subscribe("psubscribe", "patterns"),
  subscribe("ssubscribe", "shardChannels"),
  unsubscribe("unsubscribe", "channels"),
  unsubscribe("punsubscribe", "patterns"),
  unsubscribe("sunsubscribe", "shardChannels"),
  publish("publish", false),
  publish("spublish", true),
  container(
    "pubsub",
    "pubsub",
    ["pubsub", "loading", "stale"],
    [
      {
        name: "channels",
        arity: -2,
        usage: "[<pattern>]",
        doc: "Return the channels that have subscribers.",
        execute: listing("channels", "CHANNELS"),
      },
      {
        name: "numsub",
        arity: -2,
        usage: "[<channel> ...]",
        doc: "Return how many subscribers each channel has, patterns aside.",
        execute: (session, names) => counts(session, "channels", names),
      },
      {
        name: "numpat",
        arity: 2,
        doc: "Return how many patterns have subscribers.",
        execute: ({ member }) => member.subscriptions.distinctNameCount("patterns"),
      },
      {
        name: "shardchannels",
        arity: -2,
        usage: "[<pattern>]",
        doc: "Return the shard channels that have subscribers.",
        execute: listing("shardChannels", "SHARDCHANNELS"),
      },
      {
        name: "shardnumsub",
        arity: -2,
        usage: "[<channel> ...]",
        doc: "Return how many subscribers each shard channel has.",
        execute: (session, names) => counts(session, "shardChannels", names),
      },
    ],
  ),
];
