// V8 hashes a string of more than 16,383 characters by its length alone, and a lookup may enter it
// into a table of all strings. So looking up thousands of long keys takes quadratic time, even in a
// map that has none of them.

/** By the name of a key or a channel. `get` does not look for one that is longer than all so far. */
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
