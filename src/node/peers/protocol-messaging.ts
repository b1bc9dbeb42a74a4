// Carries notifications and requests between the protocols of members, outside the log.

import type { LogIndex, MemberId } from "../../base/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import type { PeerMessaging } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { forwardedCall } from "./forwarding.ts";

const timeoutMs = 2_000;
/** A client waits for the answers. */
const requestTimeoutMs = 1_000;
/** Of a question, and of an answer: a frame that is too large would end the link. */
const bytesMax = 16 * 1024 * 1024;
const taken = Uint8Array.of(1);
const notTaken = Uint8Array.of(0);

export class ProtocolMessaging implements PeerMessaging {
  readonly own: MemberId;
  listener: PeerMessaging["listener"];
  answerer: PeerMessaging["answerer"];
  readonly #driver: Parts<"driver">["driver"];
  readonly #network: Pick<PeerNetwork, "links" | "request">;

  constructor({ config, network, driver }: Parts<"config" | "network" | "driver">) {
    this.own = config.memberId;
    this.#network = network;
    this.#driver = driver;
  }

  matchIndexOf(id: MemberId): LogIndex | undefined {
    return this.#driver.raft.status().progress.get(id)?.match;
  }

  connected(): MemberId[] {
    return this.#network.links().flatMap(({ id, connected }) => (connected ? [id] : []));
  }

  async tell(to: MemberId, notification: Uint8Array): Promise<boolean> {
    const [answer] = await this.#network.request(
      to,
      forwardedCall.protocolNotification,
      notification,
      timeoutMs,
    );
    return answer === taken[0];
  }

  async ask(to: MemberId, request: Uint8Array): Promise<Uint8Array> {
    const { protocolRequest } = forwardedCall;
    return this.#network.request(to, protocolRequest, checked(request), requestTimeoutMs);
  }

  /** `call` is one of the two above. */
  answer(call: number, body: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const { listener, answerer } = this;
    if (listener === undefined || answerer === undefined) {
      throw new Error("this member serves no Redis clients");
    }
    if (call === forwardedCall.protocolRequest) {
      return answerer(body).then(checked);
    }
    return listener(body) ? taken : notTaken;
  }
}

function checked(bytes: Uint8Array): Uint8Array {
  if (bytes.length > bytesMax) {
    throw new Error(`${bytes.length} bytes are too many for another member`);
  }
  return bytes;
}
