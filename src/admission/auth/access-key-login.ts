// The user of a request whose signature was made with an access key. The login is valid until that
// key is deleted, whatever happens to the user's password.

import { type Caller, QuorateError } from "../../base/index.ts";
import type { AuthReader } from "../../node/handle.ts";

export class AccessKeyLogin {
  readonly #accessKeyId: string;

  constructor(accessKeyId: string) {
    this.#accessKeyId = accessKeyId;
  }

  /** Throws invalidAuthToken when the login is void. */
  callerNow(auth: AuthReader): Caller {
    const key = auth.accessKey(this.#accessKeyId);
    if (key === undefined) {
      throw new QuorateError("invalidAuthToken");
    }
    return { user: key.user, authRevision: auth.revision, accessKeyId: key.id };
  }
}
