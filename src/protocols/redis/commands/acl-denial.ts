// What a user may not do, in the words of Redis 7.4.

import { fromUtf8 } from "../../../base/index.ts";
import { ErrorReply } from "../resp/reply.ts";

export interface MissingRight {
  readonly reason: "channel" | "command" | "key";
  readonly name: Uint8Array;
}

/** For ACL LOG it knows more than it tells the client. */
export class AclDenial extends ErrorReply {
  readonly missing: MissingRight;

  constructor(head: string, user: string, missing: MissingRight) {
    super(
      missing.reason === "command"
        ? `${head} User ${user} has no permissions to run the '${fromUtf8(missing.name)}' command`
        : `${head} No permissions to access a ${missing.reason}`,
    );
    this.missing = missing;
  }
}
