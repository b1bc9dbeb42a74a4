// Notifies watches, streams and subscriptions that they must check their client's permissions
// again.

import type { AuthReader } from "../../state/auth/index.ts";
import type { AccessListeners } from "../handle.ts";

export class AccessChanges implements AccessListeners {
  readonly #listeners = new Set<() => void>();
  #checked = "";

  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Must be called whenever `auth` may have changed. */
  check({ enabled, revision, signedOut }: AuthReader): void {
    // Neither enabling authentication nor a sign-out raises the revision.
    const state = `${enabled} ${revision} ${signedOut.size}`;
    if (state !== this.#checked) {
      this.#checked = state;
      this.#listeners.forEach((listener) => listener());
    }
  }
}
