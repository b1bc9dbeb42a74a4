// The fragment of the page's URL names a view, and a place in it: "#keys/config/app",
// "#redis/0/user:1", "#redis?console". It can be shared, and is never sent to a member.

import { fromBase64, toBase64 } from "./bytes.ts";

export interface Address {
  readonly view: string;
  /** With its first "/" or "?"; empty for none. */
  readonly place: string;
}

export function currentAddress(): Address {
  const [, view = "", place = ""] = /^#?([^/?]*)(.*)$/s.exec(location.hash) ?? [];
  return { view, place };
}

/** Removes the place, which may tell the next user the name of a key. */
export function forgetPlace(): void {
  history.replaceState(null, "", `#${currentAddress().view}`);
}

/** Any bytes, given in base64, as a part of a place. */
export function encodeName(name: string): string {
  return Array.from(fromBase64(name), (byte) => {
    const sign = String.fromCharCode(byte);
    return /[\w/:.@=~-]/.test(sign) ? sign : `%${byte.toString(16).padStart(2, "0").toUpperCase()}`;
  }).join("");
}

/** Browsers have escaped all that is not ASCII. */
export function decodeName(text: string): string {
  const binary = text.replaceAll(/%([\da-f]{2})/gi, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  return toBase64(Uint8Array.from(binary, (sign) => sign.charCodeAt(0)));
}
