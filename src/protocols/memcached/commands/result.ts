// The results of commands, before the text or binary protocol encodes them.

import type { Cas } from "../../../state/keyspace/index.ts";

/** A key with its value, when the command found it or has written it. */
export class Item {
  readonly value: Uint8Array;
  readonly flags: number;
  /** 0 where it is the revision of the entry that the command is in. */
  cas: Cas;
  /** -1 for a key that never expires. */
  readonly secondsLeft: number;
  readonly isStale: boolean;
  /** Another client has been told before to write a new value. */
  readonly isClaimed: boolean;
  /** This client is told to. */
  readonly isWon: boolean;

  constructor(
    value: Uint8Array,
    flags: number,
    cas: Cas,
    secondsLeft: number,
    isStale: boolean,
    isClaimed: boolean,
    isWon: boolean,
  ) {
    this.value = value;
    this.flags = flags;
    this.cas = cas;
    this.secondsLeft = secondsLeft;
    this.isStale = isStale;
    this.isClaimed = isClaimed;
    this.isWon = isWon;
  }
}

/** Why nothing was executed: the member refuses it, or has failed. */
export class Refusal {
  /** With SERVER_ERROR or CLIENT_ERROR in front. */
  readonly text: string;
  /** Of the binary protocol. */
  readonly status: number;

  constructor(text: string, status: number) {
    this.text = text;
    this.status = status;
  }
}

/** How a command ended that gives no item; "exists": the key has another cas. */
export type Ending = "done" | "notFound" | "notStored" | "exists" | "notNumeric";

export type Result = Item | Ending;
export type Answer = Result | Refusal;
