// Lists of all keys, which administration tools ask for. They are sent in chunks, as fast as
// the client reads them.

import { itemOverheadBytes } from "../commands/execution.ts";
import type { StoredItem } from "../executor.ts";
import type { Session } from "../session/session.ts";
import { refusableAction, type Action, writeRefusalLine } from "./request.ts";

/** Values are loaded to tell their sizes, so this bounds the memory that a part takes. */
const partItems = 32;

type Describe = (item: StoredItem, session: Session) => string;

/** One of Memcached's classes of sizes, of which there is one here. */
export const sizeClass = "1";

/** A character for each byte. */
function textOfKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}

function escaped(key: Uint8Array): string {
  return textOfKey(key).replace(
    /[^\w.~-]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
  );
}

function nowSeconds({ services }: Session): number {
  return Math.floor(services.clock.wallMs() / 1_000);
}

export const describeForMetadump: Describe = ({ key, item }, session) => {
  const now = nowSeconds(session);
  const { agoSeconds, wasRead } = session.services.accessTimes.of(key);
  const { secondsLeft, cas, value } = item;
  return (
    `key=${escaped(key)} exp=${secondsLeft < 0 ? -1 : now + secondsLeft} la=${now - agoSeconds} ` +
    `cas=${cas} fetch=${wasRead ? "yes" : "no"} cls=${sizeClass} ` +
    `size=${key.length + value.length + itemOverheadBytes}\n`
  );
};

export const describeForCachedump: Describe = ({ key, item: { secondsLeft, value } }, session) => {
  const expiry = secondsLeft < 0 ? 0 : nowSeconds(session) + secondsLeft;
  return `ITEM ${textOfKey(key)} [${value.length} b; ${expiry} s]\r\n`;
};

/** All keys, or `limit` of them. */
export function listKeys(
  describe: Describe,
  limit: number = Number.POSITIVE_INFINITY,
  cursor = 0,
): Action {
  return refusableAction(async (session, output) => {
    if (cursor === 0) {
      session.client.checkRate();
    }
    const part = await session.services.executor.items(session.client.caller, cursor, partItems);
    const items = part.items.slice(0, limit);
    for (const item of items) {
      output.bytes(Buffer.from(describe(item, session), "latin1"));
    }
    if (part.cursor !== 0 && items.length < limit) {
      return listKeys(describe, limit - items.length, part.cursor);
    }
    output.ascii("END\r\n");
    return undefined;
  }, writeRefusalLine);
}
