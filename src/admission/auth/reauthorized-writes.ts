// Proposes a write again that was refused only because users or roles changed while it was under
// way (state/auth/index.ts). etcd's clients retry by themselves; those of Redis and Memcached would
// fail.

import type { Caller } from "../../base/index.ts";
import type { ErrorResult, NodeHandle } from "../../node/handle.ts";

interface Result {
  readonly kind: string;
  readonly code?: ErrorResult["code"];
}

export class ReauthorizedWrites {
  readonly #handle: Pick<NodeHandle, "auth">;
  /**
   * By user, the last write that is sent again. They are serialized, to keep a pipeline in order.
   */
  readonly #last = new Map<string, Promise<unknown>>();

  constructor(handle: Pick<NodeHandle, "auth">) {
    this.#handle = handle;
  }

  /** Calls `write` again for as long as it is refused in that way and the login holds. */
  run<T extends Result>(caller: Caller, write: (caller: Caller) => Promise<T>): Promise<T> {
    const first = write(caller);
    return caller.user === ""
      ? first
      : first.then((result) =>
          isOld(result) ? this.#retryInOrder(caller, write, result) : result,
        );
  }

  async #retryInOrder<T extends Result>(
    caller: Caller,
    write: (caller: Caller) => Promise<T>,
    refusal: T,
  ): Promise<T> {
    const repeat = async (before: Caller): Promise<T> => {
      const renewed = this.#handle.auth.renewed(before);
      if (renewed === before) {
        return refusal;
      }
      const result = await write(renewed);
      return isOld(result) ? repeat(renewed) : result;
    };
    const begin = (): Promise<T> => repeat(caller);
    const own = this.#last.get(caller.user)?.then(begin, begin) ?? begin();
    this.#last.set(caller.user, own);
    try {
      return await own;
    } finally {
      if (this.#last.get(caller.user) === own) {
        this.#last.delete(caller.user);
      }
    }
  }
}

function isOld({ code }: Result): boolean {
  return code === "authOldRevision";
}
