// Free TCP ports on loopback for tests.

import { reservePort } from "../../src/testing/reserved-ports.ts";

/** No other test is given one of them for as long as this process lives. */
export function freePorts(count: number): Promise<number[]> {
  return Array.fromAsync({ length: count }, async () => (await reservePort()).port);
}
