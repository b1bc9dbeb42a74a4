// Counts what code allocates outside of V8's heap, whether or not a collection has freed it since.

import { vi } from "vitest";

const makers = [
  ArrayBuffer,
  Uint8Array,
  Uint16Array,
  Uint32Array,
  Float64Array,
  BigUint64Array,
] as const;

/** Of the buffers and typed arrays that `work` makes from a length. */
export function newBufferBytes(work: () => void): number {
  let bytes = 0;
  for (const maker of makers) {
    const construct = (target: typeof maker, args: unknown[]): object => {
      const made = Reflect.construct(target, args) as { readonly byteLength: number };
      bytes += typeof args[0] === "number" ? made.byteLength : 0;
      return made;
    };
    vi.stubGlobal(maker.name, new Proxy(maker, { construct }));
  }
  try {
    work();
  } finally {
    vi.unstubAllGlobals();
  }
  return bytes;
}
