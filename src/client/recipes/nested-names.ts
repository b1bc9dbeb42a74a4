// Names may be nested: "orders" and "orders/staging" are two services, though the keys of the
// second lie below the prefix of the first.

/** Whether a key that begins with `prefix` lies directly below it, not below a nested name. */
export function isDirectlyBelow(prefix: string, key: string): boolean {
  return !key.includes("/", prefix.length);
}
