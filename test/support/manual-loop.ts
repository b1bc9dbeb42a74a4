// A fake event loop whose time and ticks the test controls.

export class ManualLoop {
  nowMs = 0;
  readonly #due: (() => void)[] = [];

  get isIdle(): boolean {
    return this.#due.length === 0;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  wallMs(): number {
    return this.nowMs;
  }

  soon(callback: () => void): void {
    this.#due.push(callback);
  }

  endTurn(): void {
    for (const callback of this.#due.splice(0)) {
      callback();
    }
  }
}
