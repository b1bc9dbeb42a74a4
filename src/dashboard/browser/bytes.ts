// Converts keys and values between the base64 of the JSON gateway, text and hex.

/** Control characters other than tab and line ends, and bidirectional overrides. */
const unprintable = /[^\P{Cc}\t\n\r]|[\u202a-\u202e\u2066-\u2069]/u;
/**
 * In a key: all control and bidirectional characters, and a backslash that looks like an escape.
 */
const escaped = /[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]|\\(?=x[\da-f]{2})/gu;
const escapedByte = /[^ -~]|\\(?=x[\da-f]{2})/g;
const bytesPerLine = 16;
const previewBytes = 160;

export function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(binaryOf(bytes));
}

export function textToBase64(text: string): string {
  return toBase64(new TextEncoder().encode(text));
}

/** A character for each byte. */
function binaryOf(bytes: Uint8Array): string {
  let binary = "";
  for (const byte of bytes) {
    binary += String.fromCharCode(byte);
  }
  return binary;
}

/**
 * The bytes as text; undefined if they are binary. If `isCut`, the value was truncated, and an
 * incomplete last character is dropped.
 */
export function textOf(bytes: Uint8Array, isCut = false): string | undefined {
  const text = decoded(bytes, isCut);
  return text === undefined || unprintable.test(text) ? undefined : text;
}

function decoded(bytes: Uint8Array, isCut: boolean): string | undefined {
  try {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    return decoder.decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

/** The part of a base64 value that `previewText` shows. */
export function shownPart(value: string): string {
  return value.slice(0, 4 * Math.ceil(previewBytes / 3));
}

/** A one-line preview of a value, which may be truncated within a character. */
export function previewText(bytes: Uint8Array): string {
  const shown = bytes.subarray(0, previewBytes);
  const text = new TextDecoder().decode(shown).replace(/\ufffd$/, "");
  return keyText(new TextEncoder().encode(text.replaceAll(/\s+/g, " ")));
}

/** A key on one line, with binary bytes escaped. */
export function keyText(bytes: Uint8Array): string {
  const escape = (byte: number): string => `\\x${hex(byte, 2)}`;
  return (
    decoded(bytes, false)?.replaceAll(escaped, (sign) =>
      Array.from(new TextEncoder().encode(sign), escape).join(""),
    ) ?? binaryOf(bytes).replaceAll(escapedByte, (sign) => escape(sign.charCodeAt(0)))
  );
}

/** A hex dump: offset, bytes and ASCII. */
export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += bytesPerLine) {
    const line = bytes.subarray(at, at + bytesPerLine);
    const codes = Array.from(line, (byte) => hex(byte, 2)).join(" ");
    const signs = Array.from(line, (byte) =>
      byte < 0x20 || byte > 0x7e ? "." : String.fromCharCode(byte),
    ).join("");
    lines.push(`${hex(at, 8)}  ${codes.padEnd(bytesPerLine * 3)} ${signs}`);
  }
  return lines.join("\n");
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}

/** Editable hex, 16 bytes a line. */
export function hexText(bytes: Uint8Array): string {
  return Array.from(
    bytes,
    (byte, at) => hex(byte, 2) + (at % bytesPerLine === bytesPerLine - 1 ? "\n" : " "),
  )
    .join("")
    .trimEnd();
}

/** Undefined if the text is no hex. */
export function fromHex(text: string): Uint8Array | undefined {
  const digits = text.replaceAll(/\s/g, "");
  return /^(?:[\da-f]{2})*$/i.test(digits)
    ? Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
    : undefined;
}
