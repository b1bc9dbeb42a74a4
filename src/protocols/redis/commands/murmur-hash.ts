// MurmurHash2 of 64 bits, which HyperLogLogs and Bloom filters of Redis are built on.

/** 64 bits, as two signed halves. */
export interface Word {
  high: number;
  low: number;
}

const multiplier: Word = { high: 0xc6a4a793, low: 0x5bd1e995 };

export function murmurHash(bytes: Uint8Array, seed: Word): Word {
  const hash: Word = { high: seed.high, low: seed.low };
  xor(hash, multiplied({ high: 0, low: bytes.length }));
  const whole = bytes.length - (bytes.length % 8);
  for (let at = 0; at < whole; at += 8) {
    const mixed = multiplied({ high: littleEndian(bytes, at + 4), low: littleEndian(bytes, at) });
    // The upper 17 bits, shifted down by 47.
    mixed.low ^= mixed.high >>> 15;
    xor(hash, multiplied(mixed));
    multiply(hash);
  }
  if (whole < bytes.length) {
    xor(hash, { high: littleEndian(bytes, whole + 4), low: littleEndian(bytes, whole) });
    multiply(hash);
  }
  hash.low ^= hash.high >>> 15;
  multiply(hash);
  hash.low ^= hash.high >>> 15;
  return hash;
}

/** Four bytes; those beyond the end are zero. */
function littleEndian(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24)
  );
}

function xor(word: Word, other: Word): void {
  word.high ^= other.high;
  word.low ^= other.low;
}

function multiplied(word: Word): Word {
  multiply(word);
  return word;
}

/** By `multiplier`, modulo 2^64. */
function multiply(word: Word): void {
  const { high, low } = word;
  word.high =
    (Math.imul(high, multiplier.low) + Math.imul(low, multiplier.high) + upperProduct(low)) | 0;
  word.low = Math.imul(low, multiplier.low);
}

/** The upper 32 bits of the product with the multiplier's lower half. */
function upperProduct(value: number): number {
  const lowA = value & 0xffff;
  const highA = value >>> 16;
  const lowB = multiplier.low & 0xffff;
  const highB = multiplier.low >>> 16;
  const middle = highA * lowB + ((lowA * lowB) >>> 16);
  const second = lowA * highB + (middle % 0x1_0000);
  return highA * highB + Math.floor(middle / 0x1_0000) + Math.floor(second / 0x1_0000);
}
