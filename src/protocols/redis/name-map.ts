// A map by the names of keys or channels that is safe against very long names.
//
// V8 hashes a string of more than 16,383 characters by its length alone, and a lookup may intern
// it. So looking up thousands of long keys takes quadratic time, even in a map that has none of
// them.

/** `get` skips a name that is longer than all that were set. */
export class NameMap<Value> extends Map<string, Value> {
  #lengthMax = 0;

  override get(name: string): Value | undefined {
    return name.length > this.#lengthMax ? undefined : super.get(name);
  }

  override set(name: string, value: Value): this {
    this.#lengthMax = Math.max(this.#lengthMax, name.length);
    return super.set(name, value);
  }
}
