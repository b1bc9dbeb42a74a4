// The login of a Redis client as a user that ACL SETUSER has made. As in Redis it lasts until the
// user is deleted, so passwords can be replaced while clients stay connected.

import { type Caller, QuorateError } from "../../base/index.ts";
import type { AuthReader } from "../../node/handle.ts";
import type { AclUser } from "../../wire/index.ts";

function isOpen({ isEnabled, takesAnyPassword }: AclUser): boolean {
  return isEnabled && takesAnyPassword;
}

export class AclLogin {
  readonly user: string;
  readonly #createdRevision: number;
  readonly #needsOpenUser: boolean;

  constructor(user: string, { createdRevision }: AclUser, needsOpenUser = false) {
    this.#needsOpenUser = needsOpenUser;
    this.user = user;
    this.#createdRevision = createdRevision;
  }

  /**
   * For a client that has not sent AUTH. It lasts only while the user needs no password: this
   * member may lag, and not know yet that it does.
   */
  static whileOpen(auth: AuthReader, user: string): AclLogin | undefined {
    const acl = auth.user(user)?.acl;
    return acl !== undefined && isOpen(acl) ? new AclLogin(user, acl, true) : undefined;
  }

  /** Also if another user has the name now. */
  isVoid(auth: AuthReader): boolean {
    const acl = auth.user(this.user)?.acl;
    return acl?.createdRevision !== this.#createdRevision || (this.#needsOpenUser && !isOpen(acl));
  }

  /** Throws invalidAuthToken when the login is void. */
  callerNow(auth: AuthReader): Caller {
    if (this.isVoid(auth)) {
      throw new QuorateError("invalidAuthToken");
    }
    return { user: this.user, authRevision: auth.revision };
  }
}
