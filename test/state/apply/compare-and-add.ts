// An operation as a front door would register it: adds to a number in a key, if that is what the
// caller believes it to be. For the tests and the simulator.

import type { Operation } from "../../../src/state/apply/index.ts";
import {
  bytesToHex,
  DecodeError,
  emptyBytes,
  fromUtf8,
  noLease,
  utf8,
} from "../../../src/base/index.ts";
import { KeyValue, OperationCall } from "../../../src/wire/index.ts";

export interface CompareAndAddRequest {
  readonly key: Uint8Array;
  /** Undefined adds to whatever is there. */
  readonly expected: number | undefined;
  readonly delta: number;
}

/** The number after the operation, or why nothing was added. */
export type CompareAndAddValue =
  | { readonly kind: "added"; readonly value: number }
  | { readonly kind: "different"; readonly value: number }
  | { readonly kind: "notANumber" };

/** "delta expected key;", the key in hex. What stands behind it is skipped. */
const format = /^(-?\d{1,15}) (-?\d{1,15}|any) ((?:[0-9a-f]{2})*);/;

export const compareAndAdd: Operation<CompareAndAddRequest, CompareAndAddValue> = {
  number: 7,
  name: "CompareAndAdd",
  request: {
    encode: ({ key, expected, delta }) => utf8(`${delta} ${expected ?? "any"} ${bytesToHex(key)};`),
    decode(bytes) {
      const found = format.exec(String.fromCharCode(...bytes));
      if (found === null) {
        throw new DecodeError("no compare-and-add");
      }
      const [, delta, expected, key = ""] = found;
      return {
        key: Uint8Array.from(key.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16)),
        expected: expected === "any" ? undefined : Number(expected),
        delta: Number(delta),
      };
    },
  },
  stoppedBy: () => true,
  rights: (caller, { key }) => caller.write(key, emptyBytes) ?? caller.read(key, emptyBytes),
  execute(transaction, { key, expected, delta }) {
    const stored = transaction.get(key);
    const text = stored === undefined ? "0" : fromUtf8(KeyValue.decode(stored.message).value);
    const value = /^-?\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (Number.isNaN(value)) {
      return { kind: "notANumber" };
    }
    if (expected !== undefined && expected !== value) {
      return { kind: "different", value };
    }
    transaction.put(key, utf8(`${value + delta}`), noLease);
    return { kind: "added", value: value + delta };
  },
};

/** The request in a command of the kind `operation`; undefined when it is of another operation. */
export function compareAndAddIn(body: Uint8Array): CompareAndAddRequest | undefined {
  const { number, request } = OperationCall.decode(body);
  return number === compareAndAdd.number ? compareAndAdd.request.decode(request) : undefined;
}
