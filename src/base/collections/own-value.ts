// Looks up untrusted keys in plain objects.

/** Unlike `table[name]` it is undefined for "constructor" and what else every object inherits. */
export function ownValue<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}
