// A long-lived map and set for entries that live only as long as a request.
//
// V8 replaces the table of a Map every few deletions. Once a table is in the old generation, all
// later ones are made there, and those that were replaced keep their entries alive until the next
// full collection. So each request would be copied there, with all that it refers to. A new Map is
// young again, and stays so while entries come and go.
//
// Entries keep their order. They may be deleted during an iteration, but none may be added.
// For keys that only rise, RisingMap avoids the same cost without copies.

/** Additions between two copies. Each entry adds four more, which amortises the copying. */
const additionsMin = 256;
/** Entries of a larger collection are promoted anyway, and copying them would block the thread. */
const copiedEntriesMax = 4096;

function isCopyDue(additions: number, size: number): boolean {
  return additions >= additionsMin + 4 * size && size <= copiedEntriesMax;
}

export class PassingMap<Key, Value> {
  #map = new Map<Key, Value>();
  #additions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    if (isCopyDue(++this.#additions, this.#map.size)) {
      this.#map = new Map(this.#map);
      this.#additions = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    this.#map.delete(key);
  }

  values(): IterableIterator<Value> {
    return this.#map.values();
  }
}

export class PassingSet<Value> {
  #set = new Set<Value>();
  #additions = 0;

  get size(): number {
    return this.#set.size;
  }

  add(value: Value): void {
    if (isCopyDue(++this.#additions, this.#set.size)) {
      this.#set = new Set(this.#set);
      this.#additions = 0;
    }
    this.#set.add(value);
  }

  delete(value: Value): void {
    this.#set.delete(value);
  }

  [Symbol.iterator](): IterableIterator<Value> {
    return this.#set.values();
  }
}
