// XXH3 with 64 bits and no seed: the digest of a string that DIGEST tells. Written after the
// specification of the xxHash project (doc/xxhash_spec.md). Strings of up to 64 MB are hashed on
// every member, so what is done for each of their bytes uses numbers of 32 bits, which cost a
// fraction of BigInt.

const prime32x1 = 0x9e3779b1;
const prime32x2 = 0x85ebca77;
const prime32x3 = 0xc2b2ae3d;
const prime64x1 = 0x9e3779b185ebca87n;
const prime64x2 = 0xc2b2ae3d27d4eb4fn;
const prime64x3 = 0x165667b19e3779f9n;
const prime64x4 = 0x85ebca77c2b2ae63n;
const prime64x5 = 0x27d4eb2f165667c5n;
const primeMix1 = 0x165667919e3779f9n;
const primeMix2 = 0x9fb21c651e98df25n;

const stripeBytes = 64;
const blockBytes = 1024;

/** The default "secret" of the specification, which is public. */
const secret = viewOf(
  Uint8Array.from(
    (
      "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f" +
      "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c" +
      "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
      "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364" +
      "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e" +
      "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"
    ).match(/../gu) as string[],
    (digits) => Number.parseInt(digits, 16),
  ),
);
const secretBytes = secret.byteLength;

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function u64(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

function word(view: DataView, at: number): bigint {
  return view.getBigUint64(at, true);
}

/** Two neighbouring words of the secret, combined. */
function secretPair(at: number): bigint {
  return word(secret, at) ^ word(secret, at + 8);
}

function rotated(value: bigint, bits: bigint): bigint {
  return u64(value << bits) | (value >> (64n - bits));
}

/** The halves of the product of two words, combined. */
function folded(a: bigint, b: bigint): bigint {
  const product = a * b;
  return u64(product) ^ (product >> 64n);
}

function avalanche(value: bigint): bigint {
  const mixed = u64((value ^ (value >> 37n)) * primeMix1);
  return mixed ^ (mixed >> 32n);
}

function avalancheOfShort(value: bigint): bigint {
  const first = u64((value ^ (value >> 33n)) * prime64x2);
  const second = u64((first ^ (first >> 29n)) * prime64x3);
  return second ^ (second >> 32n);
}

function hashUpTo3(bytes: Uint8Array): bigint {
  const { length } = bytes;
  const [first, middle, last] = [0, length >> 1, length - 1].map((at) => bytes[at] as number);
  const combined =
    ((last as number) | (length << 8) | ((first as number) << 16) | ((middle as number) << 24)) >>>
    0;
  const flip = (secret.getUint32(0, true) ^ secret.getUint32(4, true)) >>> 0;
  return avalancheOfShort(BigInt(flip) ^ BigInt(combined));
}

function hashUpTo8(view: DataView): bigint {
  const { byteLength } = view;
  const first = BigInt(view.getUint32(0, true));
  const last = BigInt(view.getUint32(byteLength - 4, true));
  const keyed = secretPair(8) ^ (last | (first << 32n));
  const spread = u64((keyed ^ rotated(keyed, 49n) ^ rotated(keyed, 24n)) * primeMix2);
  const mixed = u64((spread ^ ((spread >> 35n) + BigInt(byteLength))) * primeMix2);
  return mixed ^ (mixed >> 28n);
}

function hashUpTo16(view: DataView): bigint {
  const { byteLength } = view;
  const low = secretPair(24) ^ word(view, 0);
  const high = secretPair(40) ^ word(view, byteLength - 8);
  const swapped = new DataView(new ArrayBuffer(8));
  swapped.setBigUint64(0, low, true);
  return avalanche(u64(BigInt(byteLength) + swapped.getBigUint64(0) + high + folded(low, high)));
}

/** 16 bytes of the string with as many of the secret. */
function mixed16(view: DataView, at: number, secretAt: number): bigint {
  return folded(
    word(view, at) ^ word(secret, secretAt),
    word(view, at + 8) ^ word(secret, secretAt + 8),
  );
}

function hashUpTo128(view: DataView): bigint {
  const { byteLength } = view;
  let sum = BigInt(byteLength) * prime64x1;
  for (let at = 0; 2 * at < byteLength; at += 16) {
    sum += mixed16(view, at, 2 * at) + mixed16(view, byteLength - at - 16, 2 * at + 16);
  }
  return avalanche(u64(sum));
}

function hashUpTo240(view: DataView): bigint {
  const { byteLength } = view;
  let sum = BigInt(byteLength) * prime64x1;
  for (let at = 0; at < 128; at += 16) {
    sum += mixed16(view, at, at);
  }
  sum = avalanche(u64(sum));
  for (let at = 128; at + 16 <= byteLength; at += 16) {
    sum += mixed16(view, at, at - 125);
  }
  return avalanche(u64(sum + mixed16(view, byteLength - 16, 119)));
}

/** The upper half of the product of two numbers of 32 bits. */
function upperProduct(a: number, b: number): number {
  const aLow = a & 0xffff;
  const aHigh = a >>> 16;
  const bLow = b & 0xffff;
  const bHigh = b >>> 16;
  const first = (Math.imul(aHigh, bLow) + (Math.imul(aLow, bLow) >>> 16)) >>> 0;
  const second = (Math.imul(aLow, bHigh) + (first & 0xffff)) >>> 0;
  return (Math.imul(aHigh, bHigh) + (first >>> 16) + (second >>> 16)) | 0;
}

function add(lows: Int32Array, highs: Int32Array, lane: number, low: number, high: number): void {
  const sum = ((lows[lane] as number) + low) | 0;
  lows[lane] = sum;
  // The lower half has overflowed if it is less than what was added.
  highs[lane] = (highs[lane] as number) + high + (sum >>> 0 < low >>> 0 ? 1 : 0);
}

/** Eight sums of 64 bits, which take in long strings. */
class Lanes {
  readonly #lows = new Int32Array(8);
  readonly #highs = new Int32Array(8);

  constructor() {
    const initial = [
      BigInt(prime32x3),
      prime64x1,
      prime64x2,
      prime64x3,
      prime64x4,
      BigInt(prime32x2),
      prime64x5,
      BigInt(prime32x1),
    ];
    initial.forEach((value, lane) => {
      this.#lows[lane] = Number(value & 0xffffffffn);
      this.#highs[lane] = Number(value >> 32n);
    });
  }

  addStripe(view: DataView, at: number, secretAt: number): void {
    const lows = this.#lows;
    const highs = this.#highs;
    for (let lane = 0; lane < 8; lane++) {
      const low = view.getInt32(at + 8 * lane, true);
      const high = view.getInt32(at + 8 * lane + 4, true);
      const a = low ^ secret.getInt32(secretAt + 8 * lane, true);
      const b = high ^ secret.getInt32(secretAt + 8 * lane + 4, true);
      add(lows, highs, lane ^ 1, low, high);
      add(lows, highs, lane, Math.imul(a, b), upperProduct(a, b));
    }
  }

  scramble(): void {
    const secretAt = secretBytes - stripeBytes;
    for (let lane = 0; lane < 8; lane++) {
      const high = this.#highs[lane] as number;
      const low =
        (this.#lows[lane] as number) ^ (high >>> 15) ^ secret.getInt32(secretAt + 8 * lane, true);
      const keyed = high ^ secret.getInt32(secretAt + 8 * lane + 4, true);
      this.#lows[lane] = Math.imul(low, prime32x1);
      this.#highs[lane] = upperProduct(low, prime32x1) + Math.imul(keyed, prime32x1);
    }
  }

  merged(byteLength: number): bigint {
    const sums = Array.from(
      this.#lows,
      (low, lane) => (BigInt((this.#highs[lane] as number) >>> 0) << 32n) | BigInt(low >>> 0),
    );
    let result = BigInt(byteLength) * prime64x1;
    for (let lane = 0; lane < 8; lane += 2) {
      result += folded(
        (sums[lane] as bigint) ^ word(secret, 11 + 8 * lane),
        (sums[lane + 1] as bigint) ^ word(secret, 19 + 8 * lane),
      );
    }
    return avalanche(u64(result));
  }
}

function hashLong(view: DataView): bigint {
  const { byteLength } = view;
  const lanes = new Lanes();
  for (let at = 0; at + stripeBytes < byteLength; at += stripeBytes) {
    const inBlock = at % blockBytes;
    lanes.addStripe(view, at, inBlock / 8);
    if (inBlock + stripeBytes === blockBytes) {
      lanes.scramble();
    }
  }
  // The last 64 bytes, which may overlap what was added before.
  lanes.addStripe(view, byteLength - stripeBytes, secretBytes - 71);
  return lanes.merged(byteLength);
}

/** An unsigned number of 64 bits. */
export function xxh3(bytes: Uint8Array): bigint {
  const { length } = bytes;
  const view = viewOf(bytes);
  return length === 0
    ? avalancheOfShort(secretPair(56))
    : length <= 3
      ? hashUpTo3(bytes)
      : length <= 8
        ? hashUpTo8(view)
        : length <= 16
          ? hashUpTo16(view)
          : length <= 128
            ? hashUpTo128(view)
            : length <= 240
              ? hashUpTo240(view)
              : hashLong(view);
}
