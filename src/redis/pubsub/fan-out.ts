// Sends messages to their subscribers, each of whom gets its own in their order.
//
// Subscribers that hear the same ones form a group. The messages of a large group are joined once,
// so the work for each subscriber grows with their bytes and not with their number.

import { encodePush, type ProtocolVersion } from "../protocol/reply-writer.ts";
import type { Reply } from "../reply.ts";
import type { Link } from "../session/session.ts";

/** Messages that are gathered at a time. */
const messagesMax = 1024;
const joinedBytesMax = 64 * 1024;
/** Each group has a copy of what it joins, which stays for as long as one of them does not read. */
const joiningSizeMin = 16;

type Receiver = Pick<Link, "protocolVersion" | "send">;

/** Those of one channel or pattern. */
export type Subscribers = ReadonlySet<{ readonly link: Receiver }>;

interface Delivery {
  readonly to: Subscribers;
  readonly items: readonly Reply[];
}

export class FanOut {
  #deliveries: Delivery[] = [];
  #mayJoin = false;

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
    const audiences = this.#mayJoin ? new Set(deliveries.map(({ to }) => to)) : undefined;
    this.#deliveries = [];
    this.#mayJoin = false;
    // Forming the groups costs as much as some messages to each audience.
    if (audiences === undefined || deliveries.length < 4 * audiences.size) {
      deliveries.forEach(({ to, items }) => send(to, items));
      return;
    }
    const groups = groupsOf(audiences);
    deliveries.forEach(({ to, items }) => send(groups.get(to) ?? [], items));
    groups.forEach((own) => own.forEach(({ link }) => link.flush()));
  }
}

/** Encodes a message once for all who speak the same version. */
function send(to: Iterable<{ readonly link: Receiver }>, items: readonly Reply[]): void {
  const encoded: Partial<Record<ProtocolVersion, Uint8Array>> = {};
  for (const { link } of to) {
    link.send((encoded[link.protocolVersion] ??= encodePush(link.protocolVersion, items)));
  }
}

class Group implements Receiver {
  readonly protocolVersion: ProtocolVersion;
  readonly receivers: Receiver[] = [];
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(protocolVersion: ProtocolVersion) {
    this.protocolVersion = protocolVersion;
  }

  send(encoded: Uint8Array): void {
    if (this.receivers.length < joiningSizeMin) {
      this.#sendToAll(encoded);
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
      this.#sendToAll(second === undefined ? first : Buffer.concat(this.#parts));
      this.#parts = [];
      this.#sizeBytes = 0;
    }
  }

  #sendToAll(bytes: Uint8Array): void {
    for (const receiver of this.receivers) {
      receiver.send(bytes);
    }
  }
}

/** By partition refinement: each audience splits the groups so far into its part and the rest. */
function groupsOf(audiences: ReadonlySet<Subscribers>): Map<Subscribers, { link: Group }[]> {
  const groupOf = new Map<Receiver, Group>();
  for (const audience of audiences) {
    const parts = new Map<Group | ProtocolVersion, Group>();
    for (const { link } of audience) {
      const before = groupOf.get(link) ?? link.protocolVersion;
      const part = parts.get(before) ?? new Group(link.protocolVersion);
      parts.set(before, part);
      groupOf.set(link, part);
    }
  }
  groupOf.forEach((group, receiver) => group.receivers.push(receiver));
  const groupsIn = (audience: Subscribers): { link: Group }[] => {
    const own = new Set(Array.from(audience, ({ link }) => groupOf.get(link) as Group));
    return Array.from(own, (link) => ({ link }));
  };
  return new Map(Array.from(audiences, (audience) => [audience, groupsIn(audience)]));
}
