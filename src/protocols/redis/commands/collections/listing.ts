// Collects the elements of a reply. Those for a client are encoded as they come, since an object
// for each would cost several times as much. A script needs the objects.

import { copyOfPart, utf8 } from "../../../../base/index.ts";
import type { TakeMember, TakePart, Work } from "../../../../state/keyspace/index.ts";
import { BulkStrings, type Shape } from "../../resp/bulk-strings.ts";
import { DoubleReply, MapReply, PairsReply, type Reply, SetReply } from "../../resp/reply.ts";
import type { CommandContext } from "../command.ts";

export interface Listing {
  readonly reply: Reply;
  readonly add: TakePart;
  addScore(score: number): void;
  /** An entry of a stream. */
  addEntry(id: string, fields: readonly Uint8Array[]): void;
}

export function listingOf({ isInScript, work }: CommandContext, shape: Shape): Listing {
  return isInScript ? new ListedObjects(shape, work) : new BulkStrings(shape);
}

/** For the members of a sorted set; `take` adds one. */
export function memberListingOf(
  context: CommandContext,
  withScores: boolean,
): { readonly listing: Listing; readonly take: TakeMember } {
  const listing = listingOf(context, withScores ? "scores" : "array");
  const take: TakeMember = (bytes, start, end, score) => {
    listing.add(bytes, start, end);
    if (withScores) {
      listing.addScore(score);
    }
  };
  return { listing, take };
}

class ListedObjects implements Listing {
  readonly #items: Reply[] = [];
  readonly #shape: Shape;
  readonly #work: Work;

  constructor(shape: Shape, work: Work) {
    this.#shape = shape;
    this.#work = work;
  }

  get reply(): Reply {
    switch (this.#shape) {
      case "array":
        return this.#items;
      case "set":
        return new SetReply(this.#items);
      case "map":
        return new MapReply(this.#items);
      case "scores":
        return new PairsReply(this.#items);
    }
  }

  readonly add: TakePart = (bytes, start, end) => {
    this.#work.hold(1);
    this.#items.push(copyOfPart(bytes, start, end));
  };

  addScore(score: number): void {
    this.#items.push(new DoubleReply(score));
  }

  addEntry(id: string, fields: readonly Uint8Array[]): void {
    this.#work.hold(1 + fields.length);
    this.#items.push([utf8(id), fields]);
  }
}
