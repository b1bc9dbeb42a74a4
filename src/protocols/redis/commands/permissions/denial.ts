// The error for a command, key or channel that an ACL user is denied, in the words of Redis 7.4.

import { fromUtf8 } from "../../../../base/index.ts";
import { ErrorReply } from "../../resp/reply.ts";

export interface MissingPermission {
  readonly reason: "channel" | "command" | "key";
  readonly name: Uint8Array;
}

/** It keeps the denied name for ACL LOG, which the client is not told. */
export class AclDenial extends ErrorReply {
  readonly missing: MissingPermission;

  constructor(head: string, user: string, missing: MissingPermission) {
    super(
      missing.reason === "command"
        ? `${head} User ${user} has no permissions to run the '${fromUtf8(missing.name)}' command`
        : `${head} No permissions to access a ${missing.reason}`,
    );
    this.missing = missing;
  }
}
