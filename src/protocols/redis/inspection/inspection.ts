// Reads Redis keys and their values for the dashboard, with the permissions of its user.
//
// It reads the keyspace itself, since commands cannot do what the page needs: SCAN wants all keys
// to be readable, LRANGE counts from an end that moves, and no reply can be cut short. These reads
// do not count as uses of a key, so looking at one does not save it from eviction.

import { setImmediate } from "node:timers/promises";
import {
  type Caller,
  compareBytes,
  emptyBytes,
  equalBytes,
  permit,
  prefixEnd,
  utf8,
} from "../../../base/index.ts";
import type { KeyRange, NodeHandle } from "../../../node/handle.ts";
import { databasesMax, hashOf, KeySpace } from "../../../state/keyspace/index.ts";
import { waitingCommands } from "../admin/commands.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import { rangeOfKey } from "../commands/permissions/roles.ts";
import { elementSourceOf } from "./element-sources.ts";
import { elementPage, wholeElement } from "./elements.ts";
import { AnyPattern, type Sight, wholeBytesMax } from "./parts.ts";
import type {
  ElementPage,
  ElementSearch,
  InspectedDatabase,
  InspectedElement,
  InspectedKey,
  InspectedValue,
  KeyPage,
  KeyPlace,
  Search,
} from "./shapes.ts";
import { describeKey, describeValue } from "./values.ts";

const pageKeys = 200;
/** One request scans this many keys that often, and lets other clients be served in between. */
const scannedKeys = 5_000;
const scansMax = 10;
/** Cursors are hashes of 48 bits, of which they tell as few as those of SCAN. */
const cursorEnd = 2 ** 48;
const cursorStep = 2 ** 17;
const firstTextBytes = 64 * 1024;

export class Inspection {
  /** Blocking commands, whose durations say nothing of the member's speed. */
  readonly waitingCommands = waitingCommands;
  readonly #node: Pick<NodeHandle, "auth" | "dataReads">;

  constructor(node: Pick<NodeHandle, "auth" | "dataReads">) {
    this.#node = node;
  }

  /** Leaves out the keys that the caller may not read. */
  async keys(caller: Caller, databaseIndex: number, search: Search): Promise<KeyPage> {
    const { exact, after } = search;
    const databases = await this.#read(caller, databaseIndex, [], ({ keySpace }) =>
      this.#databases(caller, keySpace),
    );
    if (!databases.some(({ index }) => index === databaseIndex)) {
      return { databases, keys: [], searchedShare: 1 };
    }
    const pattern = new AnyPattern(search.patterns);
    const names: Uint8Array[] = [];
    let cursor = Math.abs(Math.trunc(Number(latin1(after)))) % cursorEnd || 0;
    let scans = 0;
    do {
      await setImmediate();
      const scanned = await this.#read(caller, databaseIndex, [], ({ database }) =>
        database.scan(cursor, scannedKeys, pattern, cursorStep),
      );
      const wanted = scanned.keys.filter((name) => exact === undefined || !equalBytes(name, exact));
      names.push(...wanted.filter((name) => this.#mayRead(caller, databaseIndex, name)));
      cursor = scanned.cursor;
    } while (cursor !== 0 && names.length <= pageKeys && ++scans < scansMax);
    // They come in the order of their hashes, so the next page can begin at any of them.
    const surplus = names[pageKeys];
    cursor = surplus === undefined ? cursor : hashOf(surplus);
    const kept = surplus === undefined ? names : names.filter((name) => hashOf(name) < cursor);
    const first = exact !== undefined && after.length === 0 ? [exact] : [];
    return {
      databases,
      keys: await this.describe(caller, databaseIndex, [...first, ...kept]),
      next: cursor === 0 ? undefined : utf8(String(cursor)),
      searchedShare: cursor / cursorEnd || 1,
    };
  }

  /** Those of the keys that exist, and that the caller may read. */
  describe(
    caller: Caller,
    databaseIndex: number,
    names: readonly Uint8Array[],
  ): Promise<InspectedKey[]> {
    return this.#read(caller, databaseIndex, [], (sight) =>
      names
        .filter((name) => this.#mayRead(caller, databaseIndex, name))
        .flatMap((name) => describeKey(sight, name) ?? []),
    );
  }

  /** Undefined for no such key. Unless `isWhole`, a long text is cut short early. */
  value(caller: Caller, place: KeyPlace, isWhole: boolean): Promise<InspectedValue | undefined> {
    return this.#readKey(caller, place, (sight) =>
      describeValue(sight, place.key, isWhole ? wholeBytesMax : firstTextBytes),
    );
  }

  /** Undefined unless the key is a collection of that type. */
  elements(
    caller: Caller,
    place: KeyPlace,
    type: string,
    search: ElementSearch,
  ): Promise<ElementPage | undefined> {
    return this.#readKey(caller, place, (sight) => {
      const source = elementSourceOf(sight.database, place.key, type);
      return source && elementPage(sight, source, search);
    });
  }

  /** Undefined for no such element. */
  element(
    caller: Caller,
    place: KeyPlace,
    type: string,
    id: Uint8Array,
  ): Promise<InspectedElement | undefined> {
    return this.#readKey(caller, place, (sight) => {
      const element = elementSourceOf(sight.database, place.key, type)?.find(id);
      return element && wholeElement(sight, element);
    });
  }

  #databases(caller: Caller, keySpace: KeySpace): InspectedDatabase[] {
    const { auth } = this.#node;
    const readable = auth.permitted(caller, "read");
    return Array.from({ length: databasesMax }, (_, index) => index).flatMap((index) => {
      const first = rangeOfKey(index, emptyBytes).key;
      const last = prefixEnd(first) as Uint8Array;
      if (auth.checkRead(caller, first, last) === undefined) {
        return [{ index, keyCount: keySpace.database(index).liveKeyCount }];
      }
      const hasSome = readable.some(
        ({ begin, end = last }) => compareBytes(begin, last) < 0 && compareBytes(first, end) < 0,
      );
      return hasSome ? [{ index }] : [];
    });
  }

  #mayRead(caller: Caller, databaseIndex: number, name: Uint8Array): boolean {
    const { auth } = this.#node;
    return (
      !auth.enabled ||
      auth.checkRead(caller, rangeOfKey(databaseIndex, name).key, emptyBytes) === undefined
    );
  }

  #readKey<T>(caller: Caller, place: KeyPlace, read: (sight: Sight) => T): Promise<T> {
    const { databaseIndex, key } = place;
    return this.#read(caller, databaseIndex, [rangeOfKey(databaseIndex, key)], read);
  }

  /** `read` may be called several times. */
  async #read<T>(
    caller: Caller,
    databaseIndex: number,
    ranges: readonly KeyRange[],
    read: (sight: Sight) => T,
  ): Promise<T> {
    const { auth, dataReads } = this.#node;
    permit(auth.checkLogin(caller));
    return dataReads.read(caller, ranges, true, (data, nowMs, horizon) => {
      const keySpace = new KeySpace(data).within(horizon);
      const database = keySpace.database(databaseIndex);
      return read({ keySpace, database, databaseIndex, nowMs: Math.max(nowMs, keySpace.clockMs) });
    });
  }
}
