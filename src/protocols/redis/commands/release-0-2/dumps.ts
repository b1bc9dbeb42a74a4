// Release 0.2 knew neither zipmaps nor the hashes of Redis 7.4's release candidates.

import { contentOfDump, dumpOf, kindIn, kinds, versionOfDump } from "../../rdb/value.ts";
import type { Overrides } from "./override.ts";

const laterKinds: readonly (number | undefined)[] = [
  kinds.hashAsZipmap,
  kinds.earlyHashWithDeadlines,
  kinds.earlyHashAsListpackWithDeadlines,
];

const dumpOfUnknownKind = dumpOf(Uint8Array.of(0xff), 0);

function isOfLaterKind(dump: Uint8Array): boolean {
  const kind = contentOfDump(dump)?.[0];
  return kind !== undefined && laterKinds.includes(kindIn(versionOfDump(dump), kind));
}

export const dumps: Overrides = {
  restore: (current) => ({
    execute: (context, args) =>
      current.execute(
        context,
        isOfLaterKind(args[2] as Uint8Array) ? args.with(2, dumpOfUnknownKind) : args,
      ),
  }),
};
