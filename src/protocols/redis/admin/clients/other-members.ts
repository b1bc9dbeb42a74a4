// Sends a request to all other members and collects their replies. Behind one address a client does
// not know on which member another one is, so commands about clients fan out.

import { fromUtf8, type MemberId, utf8 } from "../../../../base/index.ts";
import type { PeerMessaging } from "../../../../node/handle.ts";
import { RedisCommand } from "../../../../wire/index.ts";

/** Its arguments were checked by the member that the client is on. */
export interface Question<Parts> {
  readonly name: string;
  answer(parts: Parts, args: readonly Uint8Array[]): string | Promise<string>;
}

/** The answers of the other members, without those that are down, slow or of earlier versions. */
export async function askOthers(
  peers: Pick<PeerMessaging, "ask" | "connected">,
  question: { readonly name: string },
  args: readonly Uint8Array[],
): Promise<string[]> {
  const asked = peers.connected().map((id) => ask(peers, id, question, args));
  const answers = await Promise.allSettled(asked);
  return answers.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
}

export async function ask(
  peers: Pick<PeerMessaging, "ask">,
  member: MemberId,
  { name }: { readonly name: string },
  args: readonly Uint8Array[],
): Promise<string> {
  return fromUtf8(await peers.ask(member, RedisCommand.encode({ databaseIndex: 0, name, args })));
}

export function answererOf<Parts>(
  parts: Parts,
  questions: readonly Question<Parts>[],
): PeerMessaging["answerer"] {
  return async (encoded) => {
    const { name, args } = RedisCommand.decode(encoded);
    const question = questions.find((each) => each.name === name);
    if (question === undefined) {
      throw new Error(`a question that is not known: ${JSON.stringify(name)}`);
    }
    return utf8(await question.answer(parts, args));
  };
}
