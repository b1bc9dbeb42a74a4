// Whom clients act for, and how they show it: as a front end would find it out from a certificate,
// from a simple token that it looks up, or from a signed one that says at which auth revision its
// password was right.

import { QuorateError, nobody, utf8 } from "../../../src/base/index.ts";
import type { Caller, Rng } from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import type { AuthState } from "./auth-state.ts";
import type { Operation } from "../history.ts";
import type { Ledger } from "../checks/ledger.ts";
import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";

export const authUsers: readonly string[] = ["u0", "u1", "u2", "u3"];

/** What a server keeps of a password. */
export function hashOf(password: string): Uint8Array {
  return utf8(`hash-of-${password}`);
}

/** A password that was looked at, and the token that was asked for because it was right. */
interface Login {
  readonly operation: Operation;
  readonly user: string;
  readonly hash: string;
}

interface Lookup {
  readonly member: string;
  readonly token: string;
  readonly user: string;
  /** Where the member that knew the token stood. */
  readonly index: number;
}

/** What all clients of one run know of users. */
export class Callers {
  readonly marks: Marks;
  readonly rng: Rng;
  readonly tokens = new Map<string, string>();
  readonly signed = new Map<string, Caller>();
  readonly #passwords = new Map<string, string[]>();
  readonly #logins: Login[] = [];
  readonly #lookups: Lookup[] = [];
  #made = 0;

  constructor(rng: Rng, marks: Marks) {
    this.rng = rng;
    this.marks = marks;
  }

  /** One of which nobody knows whether it will be the user's. */
  newPassword(user: string): string {
    const password = `p${++this.#made}`;
    this.#passwords.set(user, [...(this.#passwords.get(user) ?? []).slice(-1), password]);
    return password;
  }

  /** The newest, or now and then the one before. */
  passwordOf(user: string): string {
    const known = this.#passwords.get(user) ?? [];
    const old = this.rng.below(8) === 0 ? known[0] : undefined;
    return old ?? known.at(-1) ?? "none";
  }

  newPrefix(): string {
    return `t${++this.#made}`;
  }

  asked(login: Login): void {
    this.#logins.push(login);
  }

  found(lookup: Lookup): void {
    this.#lookups.push(lookup);
  }

  /** Throws Violation. */
  check(ledger: Ledger): void {
    for (const { member, token, user, index } of this.#lookups) {
      const known = ledger.auth.tokens.get(token);
      demand(
        known?.user === user && index >= known.fromIndex && index < known.untilIndex,
        () =>
          `${member} at index ${index} takes token ${token} for ${user}'s; ` +
          `it was ${known?.user}'s from ${known?.fromIndex} until ${known?.untilIndex}`,
      );
    }
    for (const { operation, user, hash } of this.#logins) {
      const issued = ledger.outcome(operation.id);
      demand(
        issued?.answer.startsWith("token ") !== true || issued.auth.users.get(user)?.hash === hash,
        () => `a token was issued to ${user} at ${issued?.index} for a password of the past`,
      );
    }
  }
}

/** One client's choice of whom to be. */
export class Identity {
  readonly #callers: Callers;
  readonly #user: string;
  /** Always the same, known by certificate. */
  readonly #isFixed: boolean;
  /** Of whom it has no token. */
  loginWanted: string | undefined;

  constructor(callers: Callers, user: string, isFixed: boolean) {
    this.#callers = callers;
    this.#user = user;
    this.#isFixed = isFixed;
  }

  get callers(): Callers {
    return this.#callers;
  }

  /** Whom the member's front end takes the client for. Throws QuorateError for a bad token. */
  at(node: QuorateNode, member: string): Caller {
    if (!node.auth.enabled) {
      return nobody;
    }
    const { rng } = this.#callers;
    const user = this.#choose();
    const byCertificate = { user, authRevision: node.auth.revision };
    const chance = this.#isFixed ? 0 : rng.below(20);
    if (chance < 9) {
      return byCertificate;
    }
    if (chance < 15) {
      return this.#byToken(user, node, member) ?? byCertificate;
    }
    if (chance < 19) {
      return this.#bySignature(user, node) ?? byCertificate;
    }
    return nobody;
  }

  #choose(): string {
    const { rng } = this.#callers;
    const chance = this.#isFixed ? 0 : rng.below(20);
    if (chance < 10) {
      return this.#user;
    }
    return chance < 16 ? "root" : (authUsers[rng.below(authUsers.length)] as string);
  }

  #byToken(user: string, node: QuorateNode, member: string): Caller | undefined {
    const token = this.#callers.tokens.get(user);
    if (token === undefined) {
      this.loginWanted = user;
      return undefined;
    }
    const index = node.status().applied;
    const known = node.userOfToken(token);
    if (known === undefined) {
      this.#callers.tokens.delete(user);
      this.loginWanted = user;
      throw new QuorateError("invalidAuthToken");
    }
    this.#callers.marks.hit("token known");
    this.#callers.found({ member, token, user: known, index });
    return { user: known, authRevision: node.auth.revision };
  }

  /** A front end refuses an old one; here it sometimes leaves that to whoever applies. */
  #bySignature(user: string, node: QuorateNode): Caller | undefined {
    const caller = this.#callers.signed.get(user);
    if (caller === undefined) {
      this.loginWanted = user;
      return undefined;
    }
    if (caller.authRevision < node.auth.revision && this.#callers.rng.below(3) > 0) {
      this.#callers.signed.delete(user);
      this.loginWanted = user;
      throw new QuorateError("authOldRevision");
    }
    return caller;
  }
}

/** What was asked of the permissions of a caller, to be judged on the states it may have met. */
export interface Asked {
  readonly fromIndex: number;
  toIndex: number;
  /** What the answer must show on `state`. */
  readonly verdict: (state: AuthState) => string | undefined;
}
