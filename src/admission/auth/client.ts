// The credentials and address behind a request.

import type { AccessKeyLogin } from "./access-key-login.ts";
import type { AclLogin } from "./acl-login.ts";
import type { PasswordLogin } from "./password-login.ts";

/** A protocol fills in what its protocol has. */
export interface Client {
  /** Host and port: "10.0.0.7:52100". */
  readonly address: string;
  /** A token that came with the request. */
  readonly token?: string | undefined;
  /** What `Logins.logIn` gave for a whole connection, or the key of a verified signature. */
  readonly login?: AccessKeyLogin | AclLogin | PasswordLogin | undefined;
  /** Common name of its certificate, verified on the client's own connection. */
  readonly certificateName?: string | undefined;
}
