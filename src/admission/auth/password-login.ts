// The user of a connection that has logged in by name and password. The login is valid until the
// password is changed or the user is deleted, like that of a token.

import { type Caller, equalBytes, QuorateError } from "../../base/index.ts";
import type { AuthReader } from "../../node/handle.ts";

export class PasswordLogin {
  readonly #passwordHash: Uint8Array;
  #caller: Caller;

  /** `passwordHash` is the one that the password was compared with at `caller.authRevision`. */
  constructor(caller: Caller, passwordHash: Uint8Array) {
    this.#caller = caller;
    this.#passwordHash = passwordHash;
  }

  /** Throws invalidAuthToken when the login is void. */
  callerNow(auth: AuthReader): Caller {
    const { user, authRevision } = this.#caller;
    if (authRevision !== auth.revision) {
      const known = auth.user(user);
      const isSame =
        known !== undefined &&
        known.acl === undefined &&
        equalBytes(known.passwordHash, this.#passwordHash);
      if (!isSame) {
        throw new QuorateError("invalidAuthToken");
      }
      this.#caller = { user, authRevision: auth.revision };
    }
    return this.#caller;
  }
}
