// What all front doors of a member share, in one object that the composition root makes.

import type { Clock, Logger } from "../base/index.ts";
import type { NodeHandle } from "../node/handle.ts";
import { Callers } from "./callers.ts";
import type { JwtTokens } from "./jwt.ts";
import { Logins } from "./logins.ts";
import { bcryptCostDefault, BcryptHasher, type PasswordHasher } from "./password-hasher.ts";
import { QuotaGate } from "./quota.ts";
import { RequestRates } from "./request-rates.ts";
import { SlowRequests } from "./slow-requests.ts";
import { StateBudget } from "./state-budget.ts";

/** What a client that protected mode refuses is told, behind its protocol's word for an error. */
export const protectedModeText: string =
  "Quorate is running in protected mode: without users it serves only clients on loopback or a " +
  "unix socket. To connect from elsewhere, do one of these: 1) add users and run 'quoratectl auth " +
  "enable'; 2) require client certificates with --client-cert-auth and --trusted-ca-file; 3) if " +
  "everybody who reaches this address may read and change all keys, restart the member with " +
  "--protected-mode=false (protectedMode: false for startNode).";

export interface RequestsOptions {
  /** A started node: its ids no longer change. */
  readonly handle: NodeHandle;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Largest request, bytes (--max-request-bytes). */
  readonly requestBytesMax: number;
  /** A request that takes longer to answer is logged; 300 ms when not given. */
  readonly slowRequestMs?: number | undefined;
  /** Of one client (--max-requests-per-second); 0 or absent = any number. */
  readonly requestsPerSecondMax?: number | undefined;
  /** For what all connections keep between their requests; 1 GiB when not given. */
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

export class Requests {
  readonly handle: NodeHandle;
  /** What a request may be large, bytes; the node refuses commands beyond it. */
  readonly requestBytesMax: number;
  readonly protectedMode: boolean;
  readonly callers: Callers;
  readonly logins: Logins;
  readonly passwords: PasswordHasher;
  readonly quota: QuotaGate;
  /** Undefined where clients may send any number. */
  readonly rates: RequestRates | undefined;
  readonly slow: SlowRequests;
  readonly state: StateBudget;

  constructor(options: RequestsOptions) {
    const { handle, clock, logger, jwt, requestsPerSecondMax = 0 } = options;
    const { bcryptCost = bcryptCostDefault } = options;
    this.handle = handle;
    this.requestBytesMax = options.requestBytesMax;
    this.protectedMode = options.protectedMode ?? true;
    this.callers = new Callers(handle, jwt, options.certificateUsers ?? false);
    this.passwords = options.passwords ?? new BcryptHasher(bcryptCost);
    const { passwords } = this;
    this.logins = new Logins({ handle, clock, logger, jwt, passwords, bcryptCost });
    this.quota = new QuotaGate(handle, logger);
    this.rates =
      requestsPerSecondMax === 0 ? undefined : new RequestRates(requestsPerSecondMax, this.callers);
    this.slow = new SlowRequests(clock, logger, options.slowRequestMs);
    this.state = new StateBudget(options.stateBytesMax);
  }

  /** Whether Redis and Memcached clients must be local or have a trusted certificate now. */
  get isProtected(): boolean {
    return this.protectedMode && !this.handle.auth.enabled;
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
