// Publishes the results of applied commands on the data store to the protocols, in log order.

import type { DataChanges, DataResult, NodeHandle } from "../handle.ts";

type Listener = (result: DataResult, isLate?: boolean) => void;

export class DataChangeFeed implements DataChanges {
  readonly #listeners = new Set<Listener>();
  readonly #reportFault: NodeHandle["reportFault"];

  constructor(reportFault: NodeHandle["reportFault"]) {
    this.#reportFault = reportFault;
  }

  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  publish(result: DataResult, isLate?: boolean): void {
    for (const listener of this.#listeners) {
      try {
        listener(result, isLate);
      } catch (error) {
        // Only clients of this member are affected, and they may have missed a change.
        this.#reportFault("follow", error);
        listener({ kind: "dataReplaced" });
      }
    }
  }
}
