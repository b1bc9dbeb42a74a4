// Sends messages to their subscribers, in order for each of them.
//
// Subscribers of the same messages form a group. The messages of a large group are concatenated
// once, so the work for each subscriber grows with their bytes and not with their number.

import { encodePush, type ProtocolVersion } from "../resp/reply-writer.ts";
import type { Reply } from "../resp/reply.ts";
import type { Reader, UnreadMessages } from "./unread-messages.ts";

/** The messages in one batch. */
const messagesMax = 1024;
const joinedBytesMax = 64 * 1024;
/** Each group has a copy of what it joins, which stays for as long as one of them does not read. */
const joiningSizeMin = 16;

/** The subscribers of one channel or pattern. */
export type Subscribers = ReadonlySet<{ readonly link: Reader }>;

interface Delivery {
  readonly to: Subscribers;
  readonly items: readonly Reply[];
}

export class FanOut {
  #deliveries: Delivery[] = [];
  #mayJoin = false;
  readonly #unread: UnreadMessages;

  constructor(unread: UnreadMessages) {
    this.#unread = unread;
  }

  add(to: Subscribers, items: readonly Reply[]): void {
    this.#mayJoin ||= to.size >= joiningSizeMin;
    if (this.#deliveries.push({ to, items }) >= messagesMax) {
      this.flush();
    }
  }

  flush(): void {
    const deliveries = this.#deliveries;
    if (deliveries.length === 0) {
      return;
    }
    const topics = this.#mayJoin ? new Set(deliveries.map(({ to }) => to)) : undefined;
    this.#deliveries = [];
    this.#mayJoin = false;
    // Forming the groups costs as much as a few messages to each topic.
    if (topics === undefined || deliveries.length < 4 * topics.size) {
      for (const { to, items } of deliveries) {
        const encodedFor = encoderOf(items);
        to.forEach(({ link }) => this.#unread.send(link, encodedFor(link), to.size));
      }
      return;
    }
    const groups = groupsOf(topics, this.#unread);
    for (const { to, items } of deliveries) {
      const encodedFor = encoderOf(items);
      groups.get(to)?.forEach((group) => group.send(encodedFor(group), to.size));
    }
    groups.forEach((own) => own.forEach((group) => group.flush()));
  }
}

/** Encodes a message once for all who speak the same version. */
function encoderOf(items: readonly Reply[]): (to: Pick<Reader, "protocolVersion">) => Uint8Array {
  const encoded: Partial<Record<ProtocolVersion, Uint8Array>> = {};
  return ({ protocolVersion }) => (encoded[protocolVersion] ??= encodePush(protocolVersion, items));
}

class Group {
  readonly protocolVersion: ProtocolVersion;
  readonly receivers: Reader[] = [];
  readonly #unread: UnreadMessages;
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(protocolVersion: ProtocolVersion, unread: UnreadMessages) {
    this.#unread = unread;
    this.protocolVersion = protocolVersion;
  }

  send(encoded: Uint8Array, sharerCount: number): void {
    if (this.receivers.length < joiningSizeMin) {
      this.#sendToAll(encoded, sharerCount);
      return;
    }
    if (this.#sizeBytes + encoded.length > joinedBytesMax) {
      this.flush();
    }
    this.#parts.push(encoded);
    this.#sizeBytes += encoded.length;
  }

  flush(): void {
    const [first, second] = this.#parts;
    if (first !== undefined) {
      const joined = second === undefined ? first : Buffer.concat(this.#parts);
      this.#sendToAll(joined, this.receivers.length);
      this.#parts = [];
      this.#sizeBytes = 0;
    }
  }

  #sendToAll(bytes: Uint8Array, sharerCount: number): void {
    for (const receiver of this.receivers) {
      this.#unread.send(receiver, bytes, sharerCount);
    }
  }
}

/**
 * By partition refinement: each topic splits the groups so far into its subscribers and the rest.
 */
function groupsOf(
  topics: ReadonlySet<Subscribers>,
  unread: UnreadMessages,
): Map<Subscribers, Group[]> {
  const groupOf = new Map<Reader, Group>();
  for (const topic of topics) {
    const parts = new Map<Group | ProtocolVersion, Group>();
    for (const { link } of topic) {
      const before = groupOf.get(link) ?? link.protocolVersion;
      const part = parts.get(before) ?? new Group(link.protocolVersion, unread);
      parts.set(before, part);
      groupOf.set(link, part);
    }
  }
  groupOf.forEach((group, receiver) => group.receivers.push(receiver));
  const groupsIn = (topic: Subscribers): Group[] => [
    ...new Set(Array.from(topic, ({ link }) => groupOf.get(link) as Group)),
  ];
  return new Map(Array.from(topics, (topic) => [topic, groupsIn(topic)]));
}
