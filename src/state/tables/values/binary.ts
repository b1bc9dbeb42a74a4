// Binary values, which are kept as canonical base64.

export function fromBase64(text: string): Uint8Array {
  return Uint8Array.fromBase64(text);
}

export function toBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** Of the bytes that canonical base64 stands for. */
export function binaryLength(text: string): number {
  const padding = text.endsWith("==") ? 2 : Number(text.endsWith("="));
  return (text.length / 4) * 3 - padding;
}
