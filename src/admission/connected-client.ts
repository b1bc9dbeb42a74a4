// Authentication, protected mode and the rate limit for a protocol whose clients log in once for a
// whole connection.

import type { Caller } from "../base/index.ts";
import type { Admission } from "./admission.ts";
import { AclLogin } from "./auth/acl-login.ts";
import type { Client } from "./auth/client.ts";

/** What a client that protected mode refuses is told, behind its protocol's word for an error. */
export const protectedModeText: string =
  "Quorate is running in protected mode: without users it serves only clients on loopback or a " +
  "unix socket. To connect from elsewhere, do one of these: 1) add users and run 'quoratectl auth " +
  "enable'; 2) require client certificates with --client-cert-auth and --trusted-ca-file; 3) if " +
  "everybody who reaches this address may read and change all keys, restart the member with " +
  "--protected-mode=false (protectedMode: false for startNode).";

const rateRetryMs = 100;

/** The other end of a connection. */
export interface ClientOrigin extends Pick<Client, "address" | "certificateName" | "token"> {
  /** On loopback or a unix socket, or with a trusted certificate. */
  readonly isLocalOrCertified: boolean;
}

export class ConnectedClient implements Client {
  readonly address: string;
  readonly certificateName: string | undefined;
  /** Of a request of the dashboard, which acts as such a client. */
  readonly token: string | undefined;
  /** What `Admission.logins` gave; undefined logs out. */
  login: Client["login"];
  readonly #admission: Admission;
  readonly #isLocalOrCertified: boolean;

  constructor(admission: Admission, origin: ClientOrigin) {
    this.address = origin.address;
    this.certificateName = origin.certificateName;
    this.token = origin.token;
    this.#admission = admission;
    this.#isLocalOrCertified = origin.isLocalOrCertified;
  }

  /** Throws QuorateError when the login is no longer valid, as after a change of the password. */
  get caller(): Caller {
    const { callers, handle } = this.#admission;
    return this.aclLogin?.callerNow(handle.auth) ?? callers.of(this);
  }

  /** Such a login holds while authentication is off, too. */
  get aclLogin(): AclLogin | undefined {
    return this.login instanceof AclLogin ? this.login : undefined;
  }

  /** By protected mode: without users, only local and certified clients are served. */
  get isDenied(): boolean {
    const { protectedMode, handle } = this.#admission;
    return !this.#isLocalOrCertified && protectedMode && !handle.auth.enabled;
  }

  /** Nobody needs to log in while authentication is off. */
  get isLoggedIn(): boolean {
    const { auth } = this.#admission.handle;
    const { aclLogin } = this;
    if (aclLogin !== undefined) {
      return !aclLogin.isVoid(auth);
    }
    return !auth.enabled || this.#admission.callers.userOf(this) !== "";
  }

  /** Counts a request. False when the client is beyond its rate limit. */
  takeRequest(): boolean {
    const { rates, clock } = this.#admission;
    return rates === undefined || rates.take(this, clock.monotonicMs());
  }

  /** The same, but throws tooManyRequests. */
  checkRate(): void {
    const { rates, clock } = this.#admission;
    rates?.check(this, clock.monotonicMs());
  }

  /**
   * Resolves when `takeRequest` should be asked again. A request that gets no reply waits like
   * this, since a refusal would lose it unnoticed.
   */
  rateRetry(): Promise<undefined> {
    const { clock } = this.#admission;
    return new Promise((resolve) => clock.after(rateRetryMs, () => resolve(undefined)));
  }
}
