// Keys as strings, for sets and maps. They have one character for each byte, so they are small, and
// ordered as the keys are.

export function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString("latin1");
}

export function keyOf(name: string): Uint8Array {
  return Buffer.from(name, "latin1");
}
