// The slot of a key in a Redis cluster: CRC-16 (XMODEM) of the key, or of what stands between its
// first `{` and the next `}`.

import { slotCount } from "./cluster-view.ts";

const polynomial = 0x1021;
const braceOpen = 0x7b;
const braceClose = 0x7d;

const table = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) {
    crc = (crc & 0x8000) === 0 ? crc << 1 : (crc << 1) ^ polynomial;
  }
  return crc;
});

export function slotOf(key: Uint8Array): number {
  const open = key.indexOf(braceOpen);
  const close = open < 0 ? -1 : key.indexOf(braceClose, open + 1);
  const hashed = close > open + 1 ? key.subarray(open + 1, close) : key;
  let crc = 0;
  for (const byte of hashed) {
    crc = ((crc << 8) ^ (table[(crc >>> 8) ^ byte] as number)) & 0xffff;
  }
  return crc % slotCount;
}
