// The identity of a caller, as the request layer has determined it.

/** A user, and the auth revision at which it was authenticated. */
export interface Caller {
  readonly user: string;
  /** 0 for nobody: no token, no certificate. */
  readonly authRevision: number;
  /** The key that its request was signed with. It is not written to the log. */
  readonly accessKeyId?: string;
}

/** An anonymous caller. */
export const nobody: Caller = { user: "", authRevision: 0 };

/**
 * The cluster itself, for commands that no client sent: lease expiry, the quota alarm, automatic
 * compaction, requeueing an element. No protocol derives it from client input.
 */
export const system: Caller = { user: "", authRevision: Number.MAX_SAFE_INTEGER };

export function isSystem(caller: Caller | undefined): boolean {
  return caller?.authRevision === system.authRevision && caller.user === "";
}
