// Checks that no member can be elected while a leader serves lease-based reads.

import type { NodeStatus } from "../../../src/node/index.ts";
import type { SimMember } from "../member.ts";
import { demand } from "../violation.ts";

export class ReadLeases {
  readonly #members: () => readonly SimMember[];
  #lastTerm = 0;

  constructor(members: () => readonly SimMember[]) {
    this.#members = members;
  }

  /** A leader of `term` is observed for the first time. */
  elected(term: number): void {
    this.#lastTerm = Math.max(this.#lastTerm, term);
    for (const member of this.#members()) {
      const status = member.status();
      if (status !== undefined) {
        this.check(member, status);
      }
    }
  }

  check(member: SimMember, { isLeader, term }: Pick<NodeStatus, "isLeader" | "term">): void {
    demand(
      !isLeader || term >= this.#lastTerm || !member.hasReadLease,
      () => `${member.name} reads by its lease of term ${term} while another leads a later one`,
    );
  }
}
