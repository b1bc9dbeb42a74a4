// Messages that clients publish at the same time go through the log in one entry, in their order.

import type { Caller } from "../../../base/index.ts";
import { GatheredWrites } from "../../../admission/index.ts";
import type { Message } from "./data-access.ts";
import type { ErrorReply } from "../resp/reply.ts";

/** Publishes messages in one entry. */
export type PublishTogether = (caller: Caller, messages: readonly Message[]) => Promise<unknown>;

export class GatheredMessages {
  readonly #messages: GatheredWrites<Message, ErrorReply | undefined>;

  /** `publish` throws `refusal` when the caller may not send one of the messages. */
  constructor(
    publish: PublishTogether,
    refusal: ErrorReply,
    soon: (callback: () => void) => void,
    requestBytesMax: number,
  ) {
    this.#messages = new GatheredWrites(
      {
        execute: (caller, messages) => publishAll(publish, refusal, caller, messages),
        bytesOf: ({ channel, text }) => channel.length + text.length,
        isInOrder: () => true,
      },
      soon,
      requestBytesMax,
    );
  }

  async publish(caller: Caller, message: Message): Promise<void> {
    const [refused] = await this.#messages.add(caller, [message]);
    if (refused !== undefined) {
      throw refused;
    }
  }
}

/** Why each was refused. An entry is refused as a whole, and then each message is tried alone. */
async function publishAll(
  publish: PublishTogether,
  refusal: ErrorReply,
  caller: Caller,
  messages: readonly Message[],
): Promise<readonly (ErrorReply | undefined)[]> {
  try {
    await publish(caller, messages);
    return messages.map(() => undefined);
  } catch (error) {
    if (error !== refusal) {
      throw error;
    }
    if (messages.length === 1) {
      return [refusal];
    }
  }
  const refusals: (ErrorReply | undefined)[] = [];
  for (const message of messages) {
    refusals.push(...(await publishAll(publish, refusal, caller, [message])));
  }
  return refusals;
}
