// A queue with amortised O(1) operations. `Array.shift` moves all elements once there are
// thousands.

export class Fifo<T> {
  /** In reverse order. */
  #front: T[] = [];
  #back: T[] = [];

  get length(): number {
    return this.#front.length + this.#back.length;
  }

  push(item: T): void {
    this.#back.push(item);
  }

  /** Puts an item in front of all others. */
  unshift(item: T): void {
    this.#front.push(item);
  }

  /** The item that `shift` would take. */
  peek(): T | undefined {
    return this.#front.length > 0 ? this.#front.at(-1) : this.#back[0];
  }

  shift(): T | undefined {
    if (this.#front.length === 0 && this.#back.length > 0) {
      [this.#front, this.#back] = [this.#back.reverse(), this.#front];
    }
    return this.#front.pop();
  }
}
