// An event loop whose time passes, and whose turns end, when a test says so.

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
