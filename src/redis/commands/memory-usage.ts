// MEMORY USAGE, for clients and for scripts. It is an estimate: elements are counted, not read.

import type { Reply } from "../reply.ts";

/** For how many elements a type has, and what each takes about, bytes. */
const sizeOfType: Readonly<Record<string, readonly [counter: string, bytesEach: number]>> = {
  string: ["strlen", 1],
  list: ["llen", 64],
  set: ["scard", 64],
  hash: ["hlen", 128],
  zset: ["zcard", 80],
  stream: ["xlen", 128],
};
const keyOverheadBytes = 48;

export interface Estimate {
  /** The command that counts the elements of the key. */
  readonly counter: string;
  bytesOf(count: Reply): number;
}

/** By what TYPE has answered; undefined where there is no key. */
export function estimateOf(key: Uint8Array, type: Reply): Estimate | undefined {
  const size = typeof type === "string" ? sizeOfType[type] : undefined;
  return (
    size && {
      counter: size[0],
      bytesOf: (count) => keyOverheadBytes + key.length + size[1] * Number(count),
    }
  );
}
