// Determines who makes a request while authentication is on: the user that the connection has
// logged in as, else the user of the request's token, else that of the client's certificate, else
// nobody. An invalid token is an error, never "nobody".

import { type Caller, nobody, QuorateError } from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import { SignOut } from "../../wire/index.ts";
import type { Client } from "./client.ts";
import type { JwtTokens } from "./jwt.ts";
import { PasswordLogin } from "./password-login.ts";
import { succeeded } from "../results.ts";
import { digestOf, parseSimpleToken, type SimpleToken } from "./simple-token.ts";

const parsedMax = 10_000;

export class Callers {
  /** A digest costs about as much as a read. Whether a token holds is asked each time. */
  readonly #parsed = new Map<string, SimpleToken>();
  readonly #handle: NodeHandle;
  readonly #jwt: JwtTokens | undefined;
  readonly #certificateUsers: boolean;

  /** `certificateUsers`: the name in a certificate is a user's. */
  constructor(handle: NodeHandle, jwt: JwtTokens | undefined, certificateUsers: boolean) {
    this.#handle = handle;
    this.#jwt = jwt;
    this.#certificateUsers = certificateUsers;
  }

  /** Must be awaited before `of`: verifies a signed token. Undefined if there is nothing to do. */
  verify({ token }: Client): Promise<void> | undefined {
    return token === undefined ? undefined : this.#jwt?.verify(token);
  }

  /**
   * Keeps the result of `verify` for a long-lived stream, until the returned function is called.
   */
  retain({ token }: Client): (() => void) | undefined {
    return token === undefined ? undefined : this.#jwt?.retain(token);
  }

  /** `nobody` while authentication is off. Throws invalidAuthToken or authOldRevision. */
  of(client: Client): Caller {
    const { auth } = this.#handle;
    if (!auth.enabled) {
      return nobody;
    }
    if (client.login !== undefined) {
      return client.login.callerNow(auth);
    }
    if (client.token !== undefined) {
      return this.#ofToken(client.token, auth.revision);
    }
    const name = this.#certificateUsers ? (client.certificateName ?? "") : "";
    const isNobody = name === "" || this.#isAclUser(name);
    return isNobody ? nobody : { user: name, authRevision: auth.revision };
  }

  /** Empty for nobody, and for a client whose token or login is not valid. */
  userOf(client: Client): string {
    try {
      return this.of(client).user;
    } catch (error) {
      if (error instanceof QuorateError) {
        return "";
      }
      throw error;
    }
  }

  /**
   * As `of`, but a token that was good once outlives its time and changes of permissions, since
   * etcd's clients do not renew that of an open stream. It ends with its password, or by a
   * sign-out.
   */
  forStream(client: Client): () => Caller {
    const { token } = client;
    let login: PasswordLogin | undefined;
    return () => {
      const { auth } = this.#handle;
      if (token === undefined || !auth.enabled) {
        return this.of(client);
      }
      if (login !== undefined) {
        this.#refuseSignedOut(token);
        return login.callerNow(auth);
      }
      const caller = this.of(client);
      const user = auth.user(caller.user);
      // A signed token may be newer than the users that this member knows.
      if (user !== undefined && caller.authRevision === auth.revision) {
        login = new PasswordLogin(caller, user.passwordHash);
      }
      return caller;
    };
  }

  /**
   * Makes the token of `caller` invalid on all members, and ends the streams that it has opened.
   */
  async signOut(caller: Caller, token: string): Promise<void> {
    const body = SignOut.encode({ tokenId: this.#idOf(token) });
    succeeded(await this.#handle.propose("signOut", body, caller));
  }

  /** Without the signature, which can be written in several ways. */
  #idOf(token: string): string {
    return this.#parse(token)?.stored ?? digestOf(token.slice(0, token.lastIndexOf(".")));
  }

  #refuseSignedOut(token: string): void {
    const { signedOut } = this.#handle.auth;
    if (signedOut.size > 0 && signedOut.has(this.#idOf(token))) {
      throw new QuorateError("invalidAuthToken");
    }
  }

  /**
   * Whether the client has a token that this member may come to know: the command that issued it is
   * not applied here yet.
   */
  isAhead({ token }: Client): boolean {
    if (token === undefined || this.#jwt !== undefined || !this.#handle.auth.enabled) {
      return false;
    }
    const simple = this.#parse(token);
    return (
      simple !== undefined &&
      simple.index > this.#handle.status().applied &&
      this.#handle.userOfToken(simple.stored) === undefined
    );
  }

  /**
   * Only the Redis front end checks the rules of such users, and only for those that log in there.
   */
  #isAclUser(name: string): boolean {
    return this.#handle.auth.user(name)?.acl !== undefined;
  }

  #parse(token: string): SimpleToken | undefined {
    const known = this.#parsed.get(token);
    const simple = known ?? parseSimpleToken(token);
    if (known === undefined && simple !== undefined) {
      if (this.#parsed.size >= parsedMax) {
        this.#parsed.clear();
      }
      this.#parsed.set(token, simple);
    }
    return simple;
  }

  #ofToken(token: string, revision: number): Caller {
    if (this.#jwt !== undefined) {
      const caller = this.#jwt.callerOf(token);
      if (caller === undefined || this.#isAclUser(caller.user)) {
        throw new QuorateError("invalidAuthToken");
      }
      this.#refuseSignedOut(token);
      // On keys this is checked again where they are read or written; here it covers the rest.
      if (caller.authRevision < revision) {
        throw new QuorateError("authOldRevision");
      }
      return caller;
    }
    const simple = this.#parse(token);
    const user = simple === undefined ? undefined : this.#handle.userOfToken(simple.stored);
    if (user === undefined) {
      throw new QuorateError("invalidAuthToken");
    }
    return { user, authRevision: revision };
  }
}
