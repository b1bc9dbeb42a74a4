// The login of a Redis client as a user that ACL SETUSER has made. As in Redis it lasts until the
// user is deleted, so passwords can be replaced while clients stay connected.

import { type Caller, QuorateError } from "../base/index.ts";
import type { AuthReader } from "../node/handle.ts";
import type { AclUser } from "../wire/index.ts";

export class AclLogin {
  readonly user: string;
  readonly #createdRevision: number;

  constructor(user: string, { createdRevision }: AclUser) {
    this.user = user;
    this.#createdRevision = createdRevision;
  }

  /** Also if another user has the name now. */
  isVoid(auth: AuthReader): boolean {
    return auth.user(this.user)?.acl?.createdRevision !== this.#createdRevision;
  }

  /** Throws invalidAuthToken when the login is void. */
  callerNow(auth: AuthReader): Caller {
    if (this.isVoid(auth)) {
      throw new QuorateError("invalidAuthToken");
    }
    return { user: this.user, authRevision: auth.revision };
  }
}
