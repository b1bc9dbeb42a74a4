// Makes keys and values safe to show. Control characters and bytes that are not text become \xNN,
// so that stored data cannot control the terminal.

import { isUtf8 } from "node:buffer";

/** One line. */
export function visible(bytes: Uint8Array): string {
  return isUtf8(bytes)
    ? Buffer.from(bytes)
        .toString("utf8")
        .replaceAll(/[\p{Cc}\\]/gu, (sign) =>
          sign === "\\" ? "\\\\" : escaped(sign.charCodeAt(0)),
        )
    : Array.from(bytes, (byte) =>
        byte >= 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : escaped(byte),
      ).join("");
}

function escaped(code: number): string {
  return `\\x${code.toString(16).padStart(2, "0")}`;
}

/** Whether it is text without control characters other than whitespace. */
export function isText(bytes: Uint8Array): boolean {
  return isUtf8(bytes) && !bytes.some((byte) => byte < 0x20 && (byte < 0x09 || byte > 0x0d));
}

/** A line of a text, tabs kept. */
export function visibleLine(line: string): string {
  return line.replaceAll(/(?!\t)\p{Cc}/gu, (sign) => escaped(sign.charCodeAt(0)));
}
