// Runs the same random requests here and on Debian's memcached until an answer differs.

import { SeededRng } from "../../../../src/base/index.ts";
import type { Peer } from "./peers.ts";

const sequenceLength = 60;

/** How one of memcached's protocols is spoken; one character stands for each byte. */
export interface Dialect {
  readonly keys: readonly string[];
  readonly flush: string;
  /** Sent behind each request, with its answer: what ends the request's own answer. */
  readonly fence: string;
  readonly fenceAnswer: string;
  /** In requests these stand for the cas that the peer told last, and for the one before. */
  readonly casWord: string;
  readonly olderCasWord: string;
  /** Before the peer has told any. */
  readonly firstCas: string;
  draw(rng: SeededRng): string;
  /** Whether what `request` stores has expired at once. Its cas may be that of another key here. */
  storesExpired(request: string): boolean;
  /** The cas in an answer. */
  casOf(answer: string): string | undefined;
  /** The answer without what must differ: numbers of cas, and seconds that have passed. */
  comparable(answer: string): string;
  /** The key whose number `request` changes. */
  countedKey(request: string): string | undefined;
  set(key: string, value: string): string;
  get(key: string): string;
}

/** One of the two, with what it has told of cas. */
class Side {
  readonly #peer: Peer;
  readonly #dialect: Dialect;
  #cas: readonly [older: string, last: string];

  constructor(peer: Peer, dialect: Dialect) {
    this.#peer = peer;
    this.#dialect = dialect;
    this.#cas = [dialect.firstCas, dialect.firstCas];
  }

  async ask(request: string): Promise<string> {
    const { casWord, olderCasWord, fence, fenceAnswer } = this.#dialect;
    const [older, last] = this.#cas;
    const own = request.replace(casWord, () => last).replace(olderCasWord, () => older);
    const answer = await this.#peer.ask(`${own}${fence}`, fenceAnswer);
    const told = this.#dialect.casOf(answer);
    if (told !== undefined && told !== last && !this.#dialect.storesExpired(request)) {
      this.#cas = [last, told];
    }
    return this.#dialect.comparable(answer);
  }
}

/** The requests up to the one that is answered differently, with both answers. */
export async function compareSequence(
  dialect: Dialect,
  here: Peer,
  there: Peer,
  seed: number,
): Promise<string | undefined> {
  const rng = new SeededRng(seed);
  const sides = [new Side(here, dialect), new Side(there, dialect)] as const;
  const asked: string[] = [];
  const ask = async (request: string): Promise<string | undefined> => {
    asked.push(request);
    const [actual, expected] = await Promise.all(sides.map((side) => side.ask(request)));
    return actual === expected
      ? undefined
      : `${JSON.stringify(asked, undefined, 1)}\nexpected ${JSON.stringify(expected)}\nactual ${JSON.stringify(actual)}`;
  };
  await ask(dialect.flush);
  for (let count = 0; count < sequenceLength; count++) {
    const request = dialect.draw(rng);
    const counted = dialect.countedKey(request);
    // A read in the same packet sees what the request has done.
    const key = dialect.keys[rng.below(2 * dialect.keys.length)];
    const behind = key === undefined || counted !== undefined ? "" : dialect.get(key);
    const found = await ask(request + behind);
    if (found !== undefined) {
      return found;
    }
    if (counted !== undefined) {
      // Memcached fills up a number that becomes shorter with blanks.
      await ask(dialect.set(counted, "42"));
    }
  }
  return ask(dialect.keys.map((key) => dialect.get(key)).join(""));
}
