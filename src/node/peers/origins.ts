// Refuses members that did not begin with the same data.
//
// Raft compares logs, and takes the state before the first entry to be the same everywhere. A
// restore writes that state on each member separately, and the ids follow from the flags alone. So
// the membership record has a number for it, the origin, and members tell it to each other.

import { idToHex, StorageError } from "../../base/index.ts";
import type { Logger, MemberId } from "../../base/index.ts";
import { emptyOrigin, type Membership, unknownOrigin } from "../../state/membership/index.ts";

export interface OriginsNode {
  membership(): Membership;
  /** Whether this member has never had a leader. */
  isNew(): boolean;
  onFatal(error: unknown): void;
}

const advice =
  "Restore every member from the same backup, with the same flags for revisions. If the others have " +
  "the right data, move this member's data directory away and restore their backup, or remove the " +
  "member and add it anew.";

export class Origins {
  readonly #node: OriginsNode;
  readonly #logger: Logger;
  readonly #differing = new Set<MemberId>();

  constructor(node: OriginsNode, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
  }

  /** `peer` has told its origin. Returns whether its messages are accepted. */
  accepts(peer: MemberId, origin: number): boolean {
    const own = this.#node.membership().origin;
    if (origin === own || origin === unknownOrigin || own === unknownOrigin) {
      this.#differing.delete(peer);
      return true;
    }
    this.differs(peer);
    return false;
  }

  /** Either side has noticed it. Stops this member if it is the one that differs. */
  differs(peer: MemberId): void {
    const { origin, confState } = this.#node.membership();
    const own = origin === emptyOrigin ? "no backup" : `backup ${origin.toString(16)}`;
    if (!this.#differing.has(peer)) {
      this.#differing.add(peer);
      this.#logger.error(
        { peer: idToHex(peer), "own-origin": own },
        "refused a member that did not begin with the same data: restore all from the same backup",
      );
    }
    const { voters } = confState;
    const isOutvoted = 2 * voters.filter((id) => this.#differing.has(id)).length > voters.length;
    // Members that were left out of a restore could be a majority, and would serve an empty store.
    if (isOutvoted || (origin === emptyOrigin && this.#node.isNew())) {
      const others = [...this.#differing].map(idToHex).join(" and ");
      const began = origin === emptyOrigin ? "was not restored" : `was restored from ${own}`;
      this.#node.onFatal(
        new StorageError(
          `this member did not begin with the same data as ${others}: it ${began}. ${advice}`,
        ),
      );
    }
  }
}
