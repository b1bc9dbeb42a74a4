// Runs the body of a command that lists elements (docs/decisions/large-commands.md). The body says
// which ranges it reads. In the log and in scripts these are read at once. Elsewhere long ones are
// deferred, and read in steps from a snapshot of the time of the command.

import type { Database, Visit } from "../../../state/keyspace/index.ts";
import type { Reply } from "../resp/reply.ts";
import type { CommandContext, Pages, Reading } from "./command.ts";
import type { Listing } from "./collections/listing.ts";

export function replyOf({ database, deferring }: CommandContext, reading: Reading): Reply {
  let elementCount = 0;
  for (;;) {
    const { done, value } = reading.next();
    if (done === true) {
      return value;
    }
    if (deferring !== undefined) {
      elementCount += value.elementCount;
      if (elementCount > deferring.elementsAtOnceMax) {
        return deferring.defer({ elementCount, next: value, rest: reading });
      }
    }
    if ("read" in value) {
      while (value.read(database)());
    } else {
      value.run();
    }
  }
}

/** For a body that is one visit. */
export function* listedBy(visit: Visit, listing: Pick<Listing, "reply">): Reading {
  yield visit;
  return listing.reply;
}

/** `take` gets what `read` returns, and tells whether to go on. */
export function pagesOf<Page>(
  countElements: () => number,
  read: (database: Database) => Page,
  take: (page: Page) => boolean,
): Pages {
  return {
    get elementCount() {
      return countElements();
    },
    read(database) {
      const page = read(database);
      return () => take(page);
    },
  };
}
