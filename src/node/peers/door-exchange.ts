// News and questions between the front doors of members, about what is not in the log.

import type { MemberId } from "../../base/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import type { DoorPeers } from "../handle.ts";
import { forwardedCall } from "./forwarding.ts";

const timeoutMs = 2_000;
/** A client waits for the answers. */
const questionTimeoutMs = 1_000;
/** Of a question, and of an answer: a frame that is too large would end the link. */
const bytesMax = 16 * 1024 * 1024;
const taken = Uint8Array.of(1);
const notTaken = Uint8Array.of(0);

export class DoorExchange implements DoorPeers {
  readonly own: MemberId;
  listener: DoorPeers["listener"];
  answerer: DoorPeers["answerer"];
  readonly matchIndexOf: DoorPeers["matchIndexOf"];
  readonly #network: Pick<PeerNetwork, "links" | "request">;

  constructor(
    own: MemberId,
    network: Pick<PeerNetwork, "links" | "request">,
    matchIndexOf: DoorPeers["matchIndexOf"],
  ) {
    this.own = own;
    this.matchIndexOf = matchIndexOf;
    this.#network = network;
  }

  connected(): MemberId[] {
    return this.#network.links().flatMap(({ id, connected }) => (connected ? [id] : []));
  }

  async tell(to: MemberId, news: Uint8Array): Promise<boolean> {
    const [answer] = await this.#network.request(to, forwardedCall.doorNews, news, timeoutMs);
    return answer === taken[0];
  }

  async ask(to: MemberId, question: Uint8Array): Promise<Uint8Array> {
    const { doorQuestion } = forwardedCall;
    return this.#network.request(to, doorQuestion, checked(question), questionTimeoutMs);
  }

  /** `call` is one of the two above. */
  answer(call: number, body: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const { listener, answerer } = this;
    if (listener === undefined || answerer === undefined) {
      throw new Error("this member serves no Redis clients");
    }
    if (call === forwardedCall.doorQuestion) {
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
