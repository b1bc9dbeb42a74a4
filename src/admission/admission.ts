// The admission layer of one member: what all protocols share, in one object that the server makes.

import {
  type Caller,
  type Clock,
  type Logger,
  type MetricsRegistry,
  nobody,
} from "../base/index.ts";
import type { NodeHandle } from "../node/handle.ts";
import { Callers } from "./auth/callers.ts";
import type { Client } from "./auth/client.ts";
import type { JwtTokens } from "./auth/jwt.ts";
import { Logins } from "./auth/logins.ts";
import { bcryptCostDefault, BcryptHasher, type PasswordHasher } from "./auth/password-hasher.ts";
import { ClientMemory } from "./client-memory.ts";
import { KeyQuota } from "./key-quota.ts";
import { RequestRates } from "./request-rates.ts";
import { SlowRequests } from "./slow-requests.ts";

export interface AdmissionOptions {
  /** A started node: its ids no longer change. */
  readonly handle: NodeHandle;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: MetricsRegistry;
  /** Largest request, bytes (--max-request-bytes). */
  readonly requestBytesMax: number;
  /** A request that takes longer to answer is logged; 300 ms when not given. */
  readonly slowRequestMs?: number | undefined;
  /** Of one client (--max-requests-per-second); 0 or absent = any number. */
  readonly requestsPerSecondMax?: number | undefined;
  /** For what all connections keep between their requests, in place of `budgets.state`. */
  readonly stateBytesMax?: number | undefined;
  /** Signed tokens instead of simple ones (--auth-token). */
  readonly jwt?: JwtTokens | undefined;
  /** Whether the name in a client's certificate is its user (--client-cert-auth). */
  readonly certificateUsers?: boolean | undefined;
  /** As --protected-mode; on unless told. */
  readonly protectedMode?: boolean | undefined;
  /** Of new passwords (--bcrypt-cost). */
  readonly bcryptCost?: number | undefined;
  /** Another hasher than bcrypt in a thread. */
  readonly passwords?: PasswordHasher | undefined;
}

export class Admission {
  readonly handle: NodeHandle;
  readonly clock: Clock;
  /** The largest request, bytes; the node refuses commands beyond it. */
  readonly requestBytesMax: number;
  readonly protectedMode: boolean;
  readonly callers: Callers;
  readonly logins: Logins;
  readonly passwords: PasswordHasher;
  readonly quota: KeyQuota;
  /** Undefined where clients may send any number. */
  readonly rates: RequestRates | undefined;
  readonly slow: SlowRequests;
  readonly memory: ClientMemory;

  constructor(options: AdmissionOptions) {
    const { handle, clock, logger, jwt, requestsPerSecondMax = 0 } = options;
    const { bcryptCost = bcryptCostDefault } = options;
    this.handle = handle;
    this.clock = clock;
    this.requestBytesMax = options.requestBytesMax;
    this.protectedMode = options.protectedMode ?? true;
    this.callers = new Callers(handle, jwt, options.certificateUsers ?? false);
    this.passwords = options.passwords ?? new BcryptHasher(bcryptCost);
    const { passwords } = this;
    this.logins = new Logins({ handle, clock, logger, jwt, passwords, bcryptCost });
    this.quota = new KeyQuota(handle, logger);
    this.rates =
      requestsPerSecondMax === 0 ? undefined : new RequestRates(requestsPerSecondMax, this.callers);
    this.slow = new SlowRequests(clock, logger, options.slowRequestMs);
    this.memory = new ClientMemory(options.registry, clock, options.stateBytesMax);
  }

  /**
   * All checks for a request that carries its own credentials. Rejects with QuorateError. A
   * protocol that must not make a promise for each request calls the parts itself.
   */
  async authenticate(client: Client): Promise<Caller> {
    await this.checkRate(client);
    await this.prepare(client);
    return this.callers.of(client);
  }

  /**
   * Throws tooManyRequests. A new signed token is verified first, so that it counts for its user.
   */
  checkRate(client: Client): Promise<void> | undefined {
    const { rates, clock } = this;
    if (rates === undefined) {
      return undefined;
    }
    const verifying = this.callers.verify(client);
    if (verifying !== undefined) {
      return verifying.then(() => rates.check(client, clock.monotonicMs()));
    }
    rates.check(client, clock.monotonicMs());
    return undefined;
  }

  /**
   * What must finish before `callers` can judge a client, if anything. This member may not have
   * applied the command that issued its token, or a signed token may be new to it.
   */
  prepare(client: Client, isServedWhileJoining = false): Promise<void> | undefined {
    const { callers } = this;
    const joining = isServedWhileJoining ? undefined : this.untilJoined();
    const pending = joining ?? (callers.isAhead(client) ? this.catchUp() : undefined);
    return pending?.then(() => callers.verify(client)) ?? callers.verify(client);
  }

  /** Undefined once this member has joined. Before that it may lack all users and keys. */
  untilJoined(): Promise<void> | undefined {
    return this.handle.hasJoined ? undefined : this.catchUp();
  }

  /** Resolves when this member is as current as the leader was at the call. */
  async catchUp(): Promise<void> {
    await this.handle.read(nobody, true, () => undefined);
  }

  /** Makes the first login as quick as the next ones; free where users need no login. */
  expectLogins(): void {
    if (this.handle.auth.enabled) {
      this.passwords.warmUp();
    }
  }

  /** Ends the thread that hashes passwords. */
  close(): void {
    this.passwords.close();
  }
}
