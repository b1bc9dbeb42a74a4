// Publishes +switch-master to sentinel clients. Some, such as Jedis, never ask again by themselves.
//
// It does so only when a former leader is unreachable. While that is reachable it serves its
// clients as before, and they would close their connections for nothing and send commands twice.

import { type Clock, type MemberId, noMember, type Timer, utf8 } from "../../../../base/index.ts";
import type { NodeHandle } from "../../../../node/handle.ts";
import { latin1 } from "../../commands/arguments/arguments.ts";
import type { Session } from "../../session/session.ts";
import { errorReplyOf } from "../../errors.ts";
import { encodePush } from "../../resp/reply-writer.ts";
import { hexIdOf, masterName, type Topology } from "./cluster-view.ts";

const channel = "+switch-master";
const lookMs = 100;

export function isFailoverChannel(name: Uint8Array): boolean {
  return latin1(name) === channel;
}

export class FailoverNotifier {
  readonly #handle: Pick<NodeHandle, "standing" | "peers">;
  readonly #topology: Pick<Topology, "view">;
  readonly #clock: Pick<Clock, "after">;
  readonly #listeners = new Set<Session>();
  /** Those that listeners may take for the master. */
  readonly #masters = new Set<MemberId>();
  #timer: Timer | undefined;

  constructor(
    handle: Pick<NodeHandle, "standing" | "peers">,
    topology: Pick<Topology, "view">,
    clock: Pick<Clock, "after">,
  ) {
    this.#topology = topology;
    this.#handle = handle;
    this.#clock = clock;
  }

  /** To be called for each client that has subscribed to channels. */
  subscribed(session: Session): void {
    if (session.channels.has(channel)) {
      this.#listeners.add(session);
      this.#look();
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #look(): void {
    this.#timer?.cancel();
    for (const session of this.#listeners) {
      if (!session.channels.has(channel)) {
        this.#listeners.delete(session);
      }
    }
    if (this.#listeners.size === 0) {
      this.#masters.clear();
      return;
    }
    this.#timer = this.#clock.after(lookMs, () => this.#look());
    const { leader } = this.#handle.standing;
    const { peers } = this.#handle;
    if (leader === noMember) {
      return;
    }
    for (const former of this.#masters.add(leader)) {
      if (former !== leader && former !== peers.own && !peers.connected().includes(former)) {
        this.#masters.delete(former);
        this.#listeners.forEach(
          (session) => void tell(session, former, this.#topology).catch(errorReplyOf),
        );
      }
    }
  }
}

async function tell(
  session: Session,
  former: MemberId,
  topology: Pick<Topology, "view">,
): Promise<void> {
  const { leader, followers } = await topology.view(session.link);
  // It may have been removed.
  const old = followers.find(({ id }) => id === hexIdOf(former)) ?? leader;
  const text = [masterName, old.host, old.port, leader.host, leader.port].join(" ");
  const { link } = session;
  link.send(encodePush(link.protocolVersion, ["message", channel, text].map(utf8)));
}
