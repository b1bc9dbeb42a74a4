// What a connection remembers between its requests.

import type { Socket } from "node:net";
import { type Caller, QuorateError } from "../../../base/index.ts";
import { isLocalOrCertified, peerOf } from "../../../net/listener/index.ts";
import type { Client } from "../../../admission/index.ts";
import type { MemcachedMember } from "./member.ts";

export class Session {
  readonly member: MemcachedMember;
  /** Ends the connection after the answer that is due. */
  readonly end: () => void;
  readonly #isLocalOrCertified: boolean;
  #client: Client;

  constructor(member: MemcachedMember, socket: Socket, end: () => void) {
    const { address, certificateCommonName: certificateName } = peerOf(socket);
    this.member = member;
    this.#client = { address, certificateName };
    this.#isLocalOrCertified = isLocalOrCertified(socket);
    this.end = end;
  }

  /** Throws QuorateError when the login is void, as after a change of the password. */
  get caller(): Caller {
    return this.member.requests.callers.of(this.#client);
  }

  /** Whether it has given a right password, be that void by now. */
  get hasGivenPassword(): boolean {
    return this.#client.login !== undefined;
  }

  /** By protected mode. */
  get isDenied(): boolean {
    return !this.#isLocalOrCertified && this.member.requests.isProtected;
  }

  /** Always while authentication is off. */
  get isLoggedIn(): boolean {
    if (!this.member.requests.handle.auth.enabled) {
      return true;
    }
    try {
      return this.caller.user !== "";
    } catch (error) {
      if (error instanceof QuorateError) {
        return false;
      }
      throw error;
    }
  }

  /** Counts a request. Throws tooManyRequests when the client has none left. */
  checkRate(): void {
    const { requests, clock } = this.member;
    requests.rates?.check(this.#client, clock.monotonicMs());
  }

  logOut(): void {
    this.#client = { ...this.#client, login: undefined };
  }

  /** Rejects with QuorateError. */
  async logIn(name: string, password: string): Promise<void> {
    const { member } = this;
    const { counts } = member.statistics;
    const { address } = this.#client;
    counts.auth_cmds++;
    try {
      const isWanted = (): boolean => member.sessions.has(this);
      const login = await member.requests.logins.logIn({ name, password, address, isWanted });
      this.#client = { ...this.#client, login };
    } catch (error) {
      counts.auth_errors++;
      throw error;
    }
  }
}
