// Serves stale DNS answers while DNS is slow or down, as resolvers do by RFC 8767. With a dead
// first name server each lookup takes five seconds, longer than a member waits for a link. And DNS
// may itself depend on this cluster.

import { ADDRCONFIG, type LookupAddress, promises as dns } from "node:dns";
import type { LookupFunction } from "node:net";

const patienceMs = 250;
const namesMax = 1_024;

type Lookup<Answer> = (name: string) => Promise<Answer>;

/**
 * Asks each time, but gives the last answer if the new one fails or is late. A late one serves the
 * next caller. A name that is said not to exist is forgotten.
 */
export function withStaleAnswers<Answer>(lookUp: Lookup<Answer>): Lookup<Answer> {
  const answers = new Map<string, Answer>();
  // A lookup cannot be cancelled, and holds a thread of the pool.
  const pending = new Map<string, Promise<Answer>>();
  const refresh: Lookup<Answer> = async (name) => {
    try {
      const answer = await lookUp(name);
      if (answers.set(name, answer).size > namesMax) {
        answers.delete(answers.keys().next().value as string);
      }
      return answer;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOTFOUND") {
        answers.delete(name);
      }
      return answers.get(name) ?? Promise.reject(error);
    }
  };
  return (name) => {
    const fresh = pending.get(name) ?? refresh(name).finally(() => pending.delete(name));
    pending.set(name, fresh);
    const stale = answers.get(name);
    if (stale === undefined) {
      return fresh;
    }
    const late = new Promise<Answer>((resolve) => {
      setTimeout(() => resolve(stale), patienceMs).unref();
    });
    return Promise.race([fresh, late]);
  };
}

/** With the hint that sockets give by themselves. */
const addressesOf = withStaleAnswers((name) => dns.lookup(name, { all: true, hints: ADDRCONFIG }));

/** For sockets to other members. */
export const lookUpPeer: LookupFunction = (name, { all }, done) => {
  addressesOf(name).then(
    (addresses) => {
      const { address, family } = addresses[0] as LookupAddress;
      done(null, all === true ? addresses : address, family);
    },
    (error: Error) => done(error, []),
  );
};
