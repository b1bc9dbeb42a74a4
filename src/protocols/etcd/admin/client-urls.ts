// The client URLs that the member list shows. An advertised 0.0.0.0 would lead a client that
// follows the list to its own machine, and maybe to another store there.

import { networkInterfaces } from "node:os";
import type { Member } from "../../../wire/index.ts";

const wildcardHost = /(?<=^https?:\/\/)(?:0\.0\.0\.0|\[::\])(?=:)/;
const localHost = /^(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/;

export function clientUrlsOf({ clientUrls, peerUrls }: Member): string[] {
  return clientUrls.map((url) =>
    url.replace(wildcardHost, (wildcard) => peerHostOf(peerUrls) ?? machineAddress() ?? wildcard),
  );
}

/** A member that has none is on this machine, or the others could not reach it. */
function peerHostOf(peerUrls: readonly string[]): string | undefined {
  return peerUrls
    .flatMap((url) => URL.parse(url)?.hostname ?? [])
    .find((host) => !localHost.test(host));
}

function machineAddress(): string | undefined {
  try {
    return Object.values(networkInterfaces())
      .flat()
      .find((each) => each?.family === "IPv4" && !each.internal)?.address;
  } catch {
    // A sandbox may forbid the question.
    return undefined;
  }
}
