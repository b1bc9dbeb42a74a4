// The conditions IFEQ, IFNE, IFDEQ and IFDNE of SET and DELEX, which compare a string or its
// digest.

import { equalBytes, utf8 } from "../../../../base/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { latin1 } from "../arguments/arguments.ts";
import { xxh3 } from "./xxh3.ts";

export type ValueCondition = "IFEQ" | "IFNE" | "IFDEQ" | "IFDNE";

const digestDigits = 16;

export function isValueCondition(option: string | undefined): option is ValueCondition {
  return option === "IFEQ" || option === "IFNE" || option === "IFDEQ" || option === "IFDNE";
}

/** 16 hexadecimal digits. */
export function digestOf(value: Uint8Array): Uint8Array {
  return utf8(xxh3(value).toString(16).padStart(digestDigits, "0"));
}

/** `expected` is a value or a digest. Throws ErrorReply. */
export function meets(value: Uint8Array, condition: ValueCondition, expected: Uint8Array): boolean {
  if (condition === "IFEQ" || condition === "IFNE") {
    return equalBytes(value, expected) === (condition === "IFEQ");
  }
  if (expected.length !== digestDigits) {
    throw new ErrorReply(`ERR must be exactly ${digestDigits} hexadecimal characters`);
  }
  const isEqual = latin1(digestOf(value)) === latin1(expected).toLowerCase();
  return isEqual === (condition === "IFDEQ");
}
