// Logins by name and password, for a whole connection or for a token that later requests carry.
//
// The password is compared with the stored hash at one auth revision. The command that issues the
// token fails if users have changed since, and the comparison is repeated. So an old password gives
// no token. Signed tokens contain the revision.
//
// Against guessing, a member compares one password at a time, also for names that do not exist, and
// limits the failures of an address (failed-logins.ts). A correct password is remembered for some
// minutes, as a keyed digest that is valid only for the same hash. So frequent logins do not
// compute bcrypt each time, and clients with the right password need not wait for others at their
// address. That ends for an address that tries five different passwords for the user, or it could
// go on guessing against the digest. Logins with the same name and password share a comparison:
// after a failover thousands come at once.

import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { type Clock, fromUtf8, type Logger, nobody, QuorateError, utf8 } from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import { type AclUser, TokenIssue } from "../../wire/index.ts";
import { AclLogin } from "./acl-login.ts";
import {
  dropOldest,
  FailedLogins,
  failuresMax,
  failuresWindowMs,
  hostsMax,
} from "./failed-logins.ts";
import type { JwtTokens } from "./jwt.ts";
import { type PasswordHasher, passwordBytesMax } from "./password-hasher.ts";
import { PasswordLogin } from "./password-login.ts";
import { expectKind } from "../results.ts";
import { digestOf, randomLetters } from "./simple-token.ts";

const rememberedMax = 1_000;
const rememberedMs = 300_000;
/** Users may change while a password is compared; not this often. */
const triesMax = 8;

interface Remembered {
  readonly hash: string;
  readonly digest: Buffer;
  readonly untilMs: number;
}

interface Guess {
  readonly digest: Buffer;
  readonly untilMs: number;
}

interface Comparison {
  /** Of the login that asked for it first. */
  readonly host: string;
  readonly name: string;
  /** For each login, whether it still needs the result. */
  readonly waiters: (() => boolean)[];
  readonly isRight: Promise<boolean>;
}

interface UserRecord {
  readonly isAuthEnabled: boolean;
  readonly acl: AclUser | undefined;
  readonly revision: number;
  /** Undefined where there is no such user or it has no password. */
  readonly hash: string | undefined;
}

export interface LoginParts {
  readonly handle: NodeHandle;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Signed tokens instead of simple ones. */
  readonly jwt: JwtTokens | undefined;
  readonly passwords: PasswordHasher;
  /** Of new passwords: the time of a comparison must not reveal which users exist. */
  readonly bcryptCost: number;
}

/** A name and password that a client presents. */
export interface LoginAttempt {
  readonly name: string;
  readonly password: string;
  /** Host and port of the client. */
  readonly address: string;
  /** Asked before the password is compared: whether the client still waits. */
  readonly isWanted: () => boolean;
}

export class Logins {
  readonly #parts: LoginParts;
  /** A hash that no password has, to be compared with where there is no user. */
  readonly #dummyHash: string;
  readonly #key = randomBytes(32);
  readonly #remembered = new Map<string, Remembered>();
  readonly #comparisons = new Map<string, Comparison>();
  readonly #failures: FailedLogins;
  /** By host and user, the different passwords that were not the remembered one. */
  readonly #guesses = new Map<string, readonly Guess[]>();

  constructor(parts: LoginParts) {
    this.#parts = parts;
    this.#failures = new FailedLogins(parts.clock);
    const cost = String(parts.bcryptCost).padStart(2, "0");
    this.#dummyHash = `$2b$${cost}$${"q".repeat(21)}u${"q".repeat(31)}`;
  }

  /** For a protocol whose connections log in; rejects with etcd's errors. */
  async logIn(attempt: LoginAttempt): Promise<PasswordLogin> {
    return this.#logInByBcrypt(attempt, await this.#readUser(attempt.name));
  }

  /** Also for ACL users, even while authentication is off. `aclHash` is that of the password. */
  async logInToRedis(attempt: LoginAttempt, aclHash: string): Promise<AclLogin | PasswordLogin> {
    const record = await this.#readUser(attempt.name);
    const { acl } = record;
    if (acl?.isEnabled === true) {
      const known = acl.passwordHashes.map((hash) => this.#digest(hash));
      if (acl.takesAnyPassword || this.#isGuessRight(attempt, this.#digest(aclHash), known)) {
        return new AclLogin(attempt.name, acl);
      }
    }
    // An ACL user fails there as an unknown name does, and in the same time.
    return this.#logInByBcrypt(attempt, record);
  }

  async #logInByBcrypt(attempt: LoginAttempt, record: UserRecord): Promise<PasswordLogin> {
    const { revision, hash } = await this.#verified(attempt, record);
    return new PasswordLogin({ user: attempt.name, authRevision: revision }, utf8(hash));
  }

  /** For a protocol whose requests bring a token; rejects with etcd's errors. */
  async issueToken(attempt: LoginAttempt): Promise<string> {
    for (let tries = 1; ; tries++) {
      const { revision } = await this.#verified(attempt, await this.#readUser(attempt.name));
      try {
        return await this.#issue(attempt.name, revision);
      } catch (error) {
        const isOld = error instanceof QuorateError && error.code === "authOldRevision";
        if (!isOld || tries >= triesMax) {
          throw error;
        }
      }
    }
  }

  async #readUser(name: string): Promise<UserRecord> {
    return await this.#parts.handle.read(nobody, true, ({ auth }) => {
      const { enabled: isAuthEnabled, revision } = auth;
      const user = auth.user(name);
      if (isAuthEnabled && user?.noPassword === true && user.acl === undefined) {
        throw new QuorateError("noPasswordUser");
      }
      const hash = user === undefined ? "" : fromUtf8(user.passwordHash);
      return { isAuthEnabled, revision, acl: user?.acl, hash: hash === "" ? undefined : hash };
    });
  }

  /** The revision and hash that the password matches. */
  async #verified(
    attempt: LoginAttempt,
    { isAuthEnabled, revision, hash }: UserRecord,
  ): Promise<{ readonly revision: number; readonly hash: string }> {
    if (!isAuthEnabled) {
      throw new QuorateError("authNotEnabled");
    }
    const { name, password } = attempt;
    const host = hostOf(attempt.address);
    if (hash !== undefined && this.#isRemembered(attempt, hash)) {
      return { revision, hash };
    }
    const isRight = await this.#compare(attempt, hash ?? this.#dummyHash, host);
    if (!isRight || hash === undefined) {
      this.#checkFailures(host, name);
      this.#failures.add(host, name);
      this.#parts.logger.warn({ user: name, address: host }, "a login failed");
      throw new QuorateError("authFailed");
    }
    this.#remember(name, password, hash);
    return { revision, hash };
  }

  /**
   * Rejects with tooManyRequests for a host that must wait, even if that began while it was queued.
   */
  async #compare(
    { name, password, isWanted }: LoginAttempt,
    hash: string,
    host: string,
  ): Promise<boolean> {
    this.#checkFailures(host, name);
    let mustWait = false;
    const isStillWanted = (): boolean => {
      mustWait = this.#failures.mustWait(host, name);
      return !mustWait && isWanted();
    };
    const isPossible = password !== "" && utf8(password).length <= passwordBytesMax;
    try {
      return (await this.#compareShared(host, name, password, hash, isStillWanted)) && isPossible;
    } catch (error) {
      throw mustWait ? new QuorateError("tooManyRequests") : error;
    }
  }

  #compareShared(
    host: string,
    name: string,
    password: string,
    hash: string,
    isWanted: () => boolean,
  ): Promise<boolean> {
    // With the name, or all unknown names would share one, and the time would reveal them.
    const key = this.#digest(JSON.stringify([name, password, hash])).toString("base64");
    const shared = this.#comparisons.get(key);
    if (shared !== undefined) {
      shared.waiters.push(isWanted);
      return shared.isRight;
    }
    // Or the guesses at one name could take the whole queue.
    const pending = [...this.#comparisons.values()].filter(
      (other) => other.host === host && other.name === name,
    );
    this.#checkFailures(host, name, pending.length);
    const waiters = [isWanted];
    const isRight = this.#parts.passwords
      .compare(password, hash, () => waiters.some((waits) => waits()))
      .finally(() => this.#comparisons.delete(key));
    this.#comparisons.set(key, { host, name, waiters, isRight });
    return isRight;
  }

  #checkFailures(host: string, name: string, pending = 0): void {
    if (this.#failures.mustWait(host, name, pending)) {
      throw new QuorateError("tooManyRequests");
    }
  }

  async #issue(name: string, authRevision: number): Promise<string> {
    const { jwt, handle } = this.#parts;
    if (jwt !== undefined) {
      const signed = jwt.sign(name, authRevision);
      if (signed === undefined) {
        throw new QuorateError("verifyOnly");
      }
      return signed;
    }
    const letters = randomLetters();
    const prefix = digestOf(letters);
    const body = TokenIssue.encode({ name, prefix, authRevision });
    const { token } = expectKind(await handle.propose("tokenIssue", body), "token");
    return letters + token.slice(prefix.length);
  }

  #digest(password: string): Buffer {
    return createHmac("sha256", this.#key).update(password).digest();
  }

  #isRemembered(attempt: LoginAttempt, hash: string): boolean {
    const { name, password } = attempt;
    const nowMs = this.#parts.clock.monotonicMs();
    const known = this.#remembered.get(name);
    if (known === undefined || known.untilMs <= nowMs || known.hash !== hash) {
      this.#remembered.delete(name);
      return false;
    }
    return this.#isGuessRight(attempt, this.#digest(password), [known.digest]);
  }

  /** False, too, for an address that has tried too many passwords. */
  #isGuessRight(
    { name, address }: LoginAttempt,
    digest: Buffer,
    known: readonly Buffer[],
  ): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    const key = `${hostOf(address)} ${name}`;
    const guesses = (this.#guesses.get(key) ?? []).filter(({ untilMs }) => untilMs > nowMs);
    if (guesses.length >= failuresMax) {
      return false;
    }
    const isRight = known.some((each) => timingSafeEqual(each, digest));
    if (!isRight && !guesses.some((guess) => guess.digest.equals(digest))) {
      this.#guesses.delete(key);
      dropOldest(this.#guesses, hostsMax);
      this.#guesses.set(key, [...guesses, { digest, untilMs: nowMs + failuresWindowMs }]);
    }
    return isRight;
  }

  #remember(name: string, password: string, hash: string): void {
    this.#remembered.delete(name);
    dropOldest(this.#remembered, rememberedMax);
    const untilMs = this.#parts.clock.monotonicMs() + rememberedMs;
    this.#remembered.set(name, { hash, digest: this.#digest(password), untilMs });
  }
}

/** Without the port, which a client may change at will. */
function hostOf(address: string): string {
  return address.replace(/:\d+$/, "");
}
