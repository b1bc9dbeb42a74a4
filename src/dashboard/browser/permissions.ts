// The user's read and write permissions, which limit what the page requests and offers.

import { compareBytes, prefixEnd } from "../../base/bytes.ts";
import type { PermissionsRow, SpanRow } from "../data/replies.ts";
import { fromBase64 } from "./bytes.ts";
import type { Gateway } from "./gateway.ts";

/** Keys from `begin` up to but not including `end`; no `end` means every key from `begin` on. */
export interface Span {
  readonly begin: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export class UserPermissions {
  /** Whether users must sign in. */
  isOn = false;
  user = "";
  read: readonly Span[] = [];
  write: readonly Span[] = [];
  readonly #gateway: Gateway;
  #loaded = "";

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Resolves with whether they have changed. */
  async load(): Promise<boolean> {
    const row = await this.#gateway.ask<PermissionsRow>("permissions");
    const { isOn, user, read, write } = row;
    const before = this.#loaded;
    this.#loaded = JSON.stringify(row);
    this.isOn = isOn;
    this.user = user;
    this.read = read.map(spanOf);
    this.write = write.map(spanOf);
    return this.#loaded !== before;
  }

  mayChange(key: Uint8Array): boolean {
    return this.write.some(
      ({ begin, end }) =>
        compareBytes(begin, key) <= 0 && (end === undefined || compareBytes(key, end) < 0),
    );
  }

  /** Whether some key below a prefix may be changed. */
  mayChangeBelow(prefix: Uint8Array): boolean {
    return partsBelow(this.write, prefix).length > 0;
  }

  /** The readable key ranges below a prefix. */
  readableBelow(prefix: Uint8Array): readonly Span[] {
    return partsBelow(this.read, prefix);
  }
}

function partsBelow(spans: readonly Span[], prefix: Uint8Array): Span[] {
  const to = prefixEnd(prefix);
  return spans.flatMap(({ begin, end }) => {
    const from = compareBytes(begin, prefix) < 0 ? prefix : begin;
    const until = end === undefined || (to && compareBytes(to, end) < 0) ? to : end;
    return until && compareBytes(from, until) >= 0 ? [] : [{ begin: from, end: until }];
  });
}

function spanOf({ begin, end }: SpanRow): Span {
  return { begin: fromBase64(begin), end: end === undefined ? undefined : fromBase64(end) };
}
