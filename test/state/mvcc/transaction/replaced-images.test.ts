// Of most deletions only one byte is noted for undoing them. The entries must come back whole.

import { describe, expect, it } from "vitest";
import { finish, noLease, SeededRng, toLeaseId, utf8 } from "../../../../src/base/index.ts";
import { dataRecords, mainRecords } from "../../../../src/state/mvcc/index.ts";
import { numberMark } from "../../../../src/state/records/index.ts";
import { keyPayloadBytes } from "../../../../src/state/mvcc/tree/key-entry.ts";
import { imageLength, Page } from "../../../../src/state/mvcc/tree/page.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore, everything } from "../support/cold-store.ts";
import { hex } from "../support/expect.ts";

const seed = chosenSeed();
const keyCount = 300;
/** An entry tells these kinds of values apart. */
const values = [
  utf8("text"),
  Uint8Array.of(0, 1),
  Uint8Array.of(numberMark, 0, 0, 0, 0, 0, 0, 0, 7),
];

/** The images of the entries in all pages of keys that have changed, by key. */
function writtenImages({ store }: ColdStore): Map<string, string> {
  const images = new Map<string, string>();
  store.writeBack();
  for (const operation of store.checkpoint().operations) {
    const isPage = operation.kind === "put" && parseRecordKey(operation.key).kind === "page";
    if (isPage && operation.value[1] === keyPayloadBytes) {
      const page = Page.parse(operation.value, keyPayloadBytes, "a page");
      for (let slot = 0; slot < page.count; slot++) {
        const at = page.imageAt(slot);
        const end = at + imageLength(keyPayloadBytes, page.bytes[at] as number);
        images.set(hex(page.keyAt(slot)), hex(page.bytes.subarray(at, end)));
      }
    }
  }
  return images;
}

describe.each([
  { name: "etcd's store", records: mainRecords, leases: [toLeaseId(5n), noLease] },
  { name: "the data store", records: dataRecords, leases: [noLease] },
])(`a deletion that is taken back in $name (SEED=${seed})`, ({ records, leases }) => {
  /** Keys have up to 17 versions, so some have anchors and some get one by the deletion. */
  function filled(): ColdStore {
    const rng = new SeededRng(seed);
    const cold = new ColdStore({ records });
    for (let version = 0; version < 17; version++) {
      cold.store.transact((txn) => {
        for (let number = 0; number < keyCount; number++) {
          if (version <= number % 17) {
            const value = values[rng.below(values.length)] as Uint8Array;
            txn.put(utf8(`key${number}`), value, leases[number % leases.length] ?? noLease);
          }
        }
      });
    }
    return cold;
  }

  it("leaves every entry as it was", () => {
    const cold = filled();
    const failing = (): unknown =>
      cold.store.transact((txn) => {
        finish(txn.deleteRange(everything, false));
        txn.put(utf8("key1"), utf8("again"), noLease);
        txn.delete(utf8("key1"), false);
        throw new Error("failed");
      });
    expect(failing).toThrow("failed");
    const images = writtenImages(cold);
    expect(images.size).toBe(keyCount);
    expect(images).toEqual(writtenImages(filled()));
  });
});
