// The shape of a scaling Bloom filter: a chain of layers, each larger and with half the error rate
// of the one before. Sizes and the header are those of Redis, so that filters move both ways.
//
// The header, little endian: items (8 bytes), layers (4), options (4), expansion (4). Then for each
// layer: bytes (8), bits (8), items (8), error rate (8), bits per item (8), hashes (4), capacity
// (8), and the power of two to which its bits were rounded, or 0 (1).

import { ByteReader, ByteWriter } from "../../../../base/index.ts";

export interface Layer {
  readonly capacity: number;
  readonly errorRate: number;
  readonly hashCount: number;
  readonly bitsPerItem: number;
  readonly sizeBytes: number;
  /** Early versions of Redis use 2 to this power of the bits. 0 for all bits. */
  readonly bitsPower: number;
  itemCount: number;
}

export interface BloomShape {
  /** A sum of `options`. */
  readonly options: number;
  readonly expansion: number;
  readonly layers: Layer[];
}

export interface BloomSettings {
  readonly errorRate: number;
  readonly capacity: number;
  readonly expansion: number;
  readonly isScaling: boolean;
}

const options = { unrounded: 1, hashesOf64Bits: 4, notScaling: 8 } as const;
const headBytes = 20;
const layerBytes = 53;
/** @limit redis: Size of a Bloom filter. It takes no further items. */
const filterBytesMax = 64 * 1024 * 1024 * 1024;
/** The least error rate that a double can hold needs half as many. */
const hashCountMax = 2_200;
/** With Redis' 15 digits: for a rate such as 1/8 they decide the number of hashes. */
const [ln2, squaredLn2] = [0.693147180559945, 0.480453013918201];
/** Redis takes a higher error rate for this one. */
const errorRateMax = 0.25;

/** For a value between 0 and 1. Math.log may differ between the members' versions of Node.js. */
function logarithmOf(value: number): number {
  let [fraction, doublings] = [value, 0];
  for (; fraction < Math.SQRT1_2; doublings++) {
    fraction *= 2;
  }
  const ratio = (fraction - 1) / (fraction + 1);
  let sum = 0;
  for (let power = 25; power > 0; power -= 2) {
    sum = sum * ratio * ratio + 1 / power;
  }
  return 2 * ratio * sum - doublings * Math.LN2;
}

function layerOf(capacity: number, errorRate: number): Layer {
  const bitsPerItem = -logarithmOf(errorRate) / squaredLn2;
  return {
    capacity,
    errorRate,
    hashCount: Math.ceil(ln2 * bitsPerItem),
    bitsPerItem,
    sizeBytes: 8 * Math.max(1, Math.ceil(Math.floor(capacity * bitsPerItem) / 64)),
    bitsPower: 0,
    itemCount: 0,
  };
}

/** Undefined for one that would be too large. */
export function newShape(settings: BloomSettings): BloomShape | undefined {
  const { capacity, expansion, isScaling } = settings;
  const fixed = isScaling ? 0 : options.notScaling;
  const empty = {
    options: options.unrounded | options.hashesOf64Bits | fixed,
    expansion,
    layers: [],
  };
  // The rates of all layers add up to the one that was asked for.
  const errorRate = Math.min(settings.errorRate, errorRateMax) / (isScaling ? 2 : 1);
  return addLayer(empty, capacity, errorRate) ? empty : undefined;
}

/** Returns whether there was room for it. */
export function addLayer(shape: BloomShape, capacity: number, errorRate: number): boolean {
  const layer = errorRate > 0 ? layerOf(capacity, errorRate) : undefined;
  const fits =
    layer !== undefined && totalOf(shape, "sizeBytes") + layer.sizeBytes <= filterBytesMax;
  if (fits) {
    shape.layers.push(layer);
  }
  return fits;
}

export function isScaling(shape: BloomShape): boolean {
  return (shape.options & options.notScaling) === 0;
}

export function totalOf(
  { layers }: BloomShape,
  field: "capacity" | "itemCount" | "sizeBytes",
): number {
  return layers.reduce((sum, layer) => sum + layer[field], 0);
}

/** For a shape from outside. Filters from before 2019 have hashes of 32 bits, and are not. */
export function isUsable(shape: BloomShape): boolean {
  const isSound = (layer: Layer): boolean =>
    layer.capacity > 0 &&
    Number.isSafeInteger(layer.capacity + layer.itemCount) &&
    layer.errorRate > 0 &&
    layer.errorRate < 1 &&
    layer.bitsPerItem > 0 &&
    layer.hashCount > 0 &&
    layer.hashCount <= hashCountMax &&
    2 ** layer.bitsPower <= 8 * layer.sizeBytes;
  return (
    shape.options < 2 * options.notScaling &&
    (shape.options & options.hashesOf64Bits) !== 0 &&
    shape.expansion < 2 ** 32 &&
    (shape.expansion > 0 || !isScaling(shape)) &&
    shape.layers.length > 0 &&
    shape.layers.every(isSound) &&
    totalOf(shape, "sizeBytes") <= filterBytesMax
  );
}

export function headerOf(shape: BloomShape): Uint8Array {
  const header = new ByteWriter();
  header.signed(BigInt(totalOf(shape, "itemCount")));
  for (const value of [shape.layers.length, shape.options, shape.expansion]) {
    header.integer(value, 4, true);
  }
  for (const layer of shape.layers) {
    for (const value of [layer.sizeBytes, 8 * layer.sizeBytes, layer.itemCount]) {
      header.signed(BigInt(value));
    }
    header.float(layer.errorRate, 8, true);
    header.float(layer.bitsPerItem, 8, true);
    header.integer(layer.hashCount, 4, true);
    header.signed(BigInt(layer.capacity));
    header.byte(layer.bitsPower);
  }
  return header.written;
}

/** Undefined for what is no header of a usable filter. */
export function shapeOfHeader(header: Uint8Array): BloomShape | undefined {
  const reader = new ByteReader(header);
  const layerCount = (header.length - headBytes) / layerBytes;
  if (layerCount < 1) {
    return undefined;
  }
  reader.skip(8);
  if (reader.unsigned(4) !== layerCount) {
    return undefined;
  }
  const readLayer = (): Layer => {
    const [sizeBytes, , itemCount] = [reader.unsigned(8), reader.skip(8), reader.unsigned(8)];
    return {
      sizeBytes,
      itemCount,
      errorRate: reader.double(),
      bitsPerItem: reader.double(),
      hashCount: reader.unsigned(4),
      capacity: reader.unsigned(8),
      bitsPower: reader.byte(),
    };
  };
  const shape = {
    options: reader.unsigned(4),
    expansion: reader.unsigned(4),
    layers: Array.from({ length: layerCount }, readLayer),
  };
  return isUsable(shape) ? shape : undefined;
}
