// Recognises service instances among the keys with a lease.

import type { LeaseRow } from "../../data/replies.ts";
import { fromBase64, keyText, textOf } from "../bytes.ts";
import { compareNames } from "../format.ts";

export interface Instance {
  readonly service: string;
  readonly id: string;
  /** In base64. */
  readonly key: string;
  readonly address: string;
  readonly lease: LeaseRow;
}

/** By service and id. */
export function instancesOf(leases: readonly LeaseRow[]): Instance[] {
  const instances = leases.flatMap((lease) =>
    lease.keys.flatMap(({ key, value }) => {
      const [, service, id = ""] = /^(.+)\/([^/]+)$/s.exec(keyText(fromBase64(key))) ?? [];
      const address = addressOf(textOf(fromBase64(value)) ?? "");
      return service === undefined || address === undefined
        ? []
        : [{ service, id, key, address, lease }];
    }),
  );
  return instances.sort((a, b) => compareNames(a.service, b.service) || compareNames(a.id, b.id));
}

/** Of an instance, as etcd's package naming/endpoints writes it. */
function addressOf(text: string): string | undefined {
  try {
    const { Addr: address } = JSON.parse(text) as { readonly Addr?: unknown };
    return typeof address === "string" ? address : undefined;
  } catch {
    return undefined;
  }
}
