// The commands on Bloom filters (BF.*).

import { emptyBytes, release03Level, utf8 } from "../../../../base/index.ts";
import { bloomType } from "../../../../state/keyspace/index.ts";
import {
  BooleanReply,
  ErrorReply,
  MapReply,
  type Reply,
  VersionedReply,
} from "../../resp/reply.ts";
import { type Args, floatOf, optionOf, parseCount } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { wrongArity } from "../spec.ts";
import { BloomFilter } from "./filter.ts";
import {
  type BloomSettings,
  headerOf,
  isScaling,
  type Layer,
  newShape,
  shapeOfHeader,
  totalOf,
} from "./shape.ts";

type KeyArgs = readonly [key: Uint8Array, ...Args];

const defaults: BloomSettings = { errorRate: 0.01, capacity: 100, expansion: 2, isScaling: true };
const capacityMax = 2 ** 30;
const expansionMax = 2 ** 15;
/** Of one reply of BF.SCANDUMP. */
const chunkBytesMax = 1024 * 1024;
/** What Redis adds to the bits in the size that BF.INFO reports. */
const [filterOverheadBytes, layerOverheadBytes] = [32, 64];

const notFound = "ERR not found";
const [yes, no] = [new BooleanReply(true), new BooleanReply(false)];

function existing({ database }: CommandContext, key: Uint8Array): BloomFilter {
  const filter = BloomFilter.open(database, key);
  if (filter === undefined) {
    throw new ErrorReply(notFound);
  }
  return filter;
}

function create(
  { database }: CommandContext,
  key: Uint8Array,
  settings: BloomSettings,
): BloomFilter {
  const shape = newShape(settings);
  if (shape === undefined) {
    throw new ErrorReply("ERR Insufficient memory to create filter");
  }
  return BloomFilter.create(database, key, shape);
}

function parseErrorRate(arg: Uint8Array, fault: string, outOfRange = fault): number {
  const rate = floatOf(arg);
  if (rate === undefined || rate <= 0 || rate >= 1) {
    throw new ErrorReply(rate === undefined ? fault : outOfRange);
  }
  return rate;
}

function parseBetween(
  arg: Uint8Array,
  least: number,
  most: number,
  fault: string,
  name?: string,
): number {
  const value = parseCount(arg, fault);
  if (value < least || value > most) {
    throw new ErrorReply(
      name === undefined ? fault : `ERR ${name} must be in the range [${least}, ${most}]`,
    );
  }
  return value;
}

function reserve(context: CommandContext, args: Args): Reply {
  const [key, rate, size, ...rest] = args as [Uint8Array, Uint8Array, Uint8Array, ...Args];
  if (rest.length > 3) {
    throw wrongArity("bf.reserve");
  }
  const outOfRange = "ERR error rate must be in the range (0.000000, 1.000000)";
  const errorRate = parseErrorRate(rate, "ERR bad error rate", outOfRange);
  const capacity = parseBetween(size, 1, capacityMax, "ERR bad capacity", "capacity");
  const options = rest.map(optionOf);
  let { expansion } = defaults;
  if (options.includes("EXPANSION")) {
    const given = rest[options.indexOf("EXPANSION") + 1];
    if (given === undefined) {
      throw new ErrorReply("ERR no expansion");
    }
    expansion = parseBetween(given, 0, expansionMax, "ERR bad expansion", "expansion");
    if (expansion > 0 && options.includes("NONSCALING")) {
      throw new ErrorReply("Nonscaling filters cannot expand");
    }
  }
  if (BloomFilter.open(context.database, key) !== undefined) {
    throw new ErrorReply("ERR item exists");
  }
  const isScaling = expansion > 0 && !options.includes("NONSCALING");
  create(context, key, { errorRate, capacity, expansion, isScaling });
  context.notify("d", "bf.reserve", key);
  return "OK";
}

/** The replies end with the first item for which there is no room. */
function addAll(context: CommandContext, [key, ...items]: KeyArgs, settings = defaults): Reply[] {
  const filter = BloomFilter.open(context.database, key) ?? create(context, key, settings);
  const replies: Reply[] = [];
  for (const item of items) {
    const added = filter.add(item);
    if (added instanceof ErrorReply) {
      replies.push(added);
      break;
    }
    replies.push(added ? yes : no);
  }
  if (replies.includes(yes)) {
    context.notify("d", "bf.add", key);
  }
  return replies;
}

function insert(context: CommandContext, args: Args): Reply {
  const key = args[0] as Uint8Array;
  const settings = { ...defaults };
  const given = new Set<string>();
  let at = 1;
  const next = (): Uint8Array => {
    if (at >= args.length - 1) {
      throw wrongArity("bf.insert");
    }
    return args[at++] as Uint8Array;
  };
  for (let option = optionOf(next()); option !== "ITEMS"; option = optionOf(next())) {
    given.add(option);
    if (option === "ERROR") {
      settings.errorRate = parseErrorRate(next(), "Bad error rate");
    } else if (option === "CAPACITY") {
      settings.capacity = parseBetween(next(), 1, capacityMax, "Bad capacity");
    } else if (option === "EXPANSION") {
      settings.expansion = parseBetween(next(), 0, expansionMax, "Bad expansion");
    } else if (option !== "NONSCALING" && option !== "NOCREATE") {
      throw new ErrorReply("Unknown argument received");
    }
  }
  if (given.has("NOCREATE")) {
    if (given.has("CAPACITY") || given.has("ERROR")) {
      throw new ErrorReply("ERR NOCREATE cannot be combined with CAPACITY or ERROR");
    }
    existing(context, key);
  }
  settings.isScaling = settings.expansion > 0 && !given.has("NONSCALING");
  return addAll(context, [key, ...args.slice(at)], settings);
}

/** A key of another type has none of them. */
function haveAll({ database }: CommandContext, [key, ...items]: KeyArgs): Reply[] {
  const filter =
    database.typeAlone(key) === bloomType ? BloomFilter.open(database, key) : undefined;
  return items.map((item) => (filter?.has(item) === true ? yes : no));
}

function information(context: CommandContext, args: Args): Reply {
  if (args.length > 2) {
    throw wrongArity("bf.info");
  }
  const { shape } = existing(context, args[0] as Uint8Array);
  const { length } = shape.layers;
  const overheadBytes = filterOverheadBytes + length * layerOverheadBytes;
  const facts = new Map<string, readonly [string, Reply]>([
    ["CAPACITY", ["Capacity", totalOf(shape, "capacity")]],
    ["SIZE", ["Size", overheadBytes + totalOf(shape, "sizeBytes")]],
    ["FILTERS", ["Number of filters", length]],
    ["ITEMS", ["Number of items inserted", totalOf(shape, "itemCount")]],
    ["EXPANSION", ["Expansion rate", isScaling(shape) ? shape.expansion : null]],
  ]);
  if (args.length === 1) {
    return new MapReply([...facts.values()].flatMap((fact) => fact));
  }
  const fact = facts.get(optionOf(args[1]));
  if (fact === undefined) {
    throw new ErrorReply("Invalid information value");
  }
  return new VersionedReply([fact[1]], new MapReply(fact));
}

function describe(context: CommandContext, [key]: Args): Reply {
  const { shape } = existing(context, key as Uint8Array);
  const lineOf = ({ sizeBytes, hashCount, capacity, itemCount, errorRate }: Layer): string =>
    `bytes:${sizeBytes} bits:${8 * sizeBytes} hashes:${hashCount} hashwidth:64 ` +
    `capacity:${capacity} size:${itemCount} ratio:${Number(errorRate.toPrecision(6))}`;
  return [`size:${totalOf(shape, "itemCount")}`, ...shape.layers.map(lineOf)].map(utf8);
}

/** The end of the layer that has the byte `offset`; undefined behind the last one. */
function layerEndAt({ shape }: BloomFilter, offset: number): number | undefined {
  let end = 0;
  return offset >= 0 && shape.layers.some((layer) => (end += layer.sizeBytes) > offset)
    ? end
    : undefined;
}

/** The cursor 1 stands behind the header, and each further one behind so many more bytes. */
function scanDump(context: CommandContext, [key, position]: Args): Reply {
  const filter = existing(context, key as Uint8Array);
  const cursor = parseCount(position as Uint8Array, "Second argument must be numeric");
  if (cursor < 0) {
    throw new ErrorReply("ERR cursor must be non-negative");
  }
  if (cursor === 0) {
    return [1, headerOf(filter.shape)];
  }
  const start = cursor - 1;
  const end = Math.min(layerEndAt(filter, start) ?? start, start + chunkBytesMax);
  return end === start ? [0, emptyBytes] : [end + 1, filter.read(start, end)];
}

function loadChunk(context: CommandContext, args: Args): Reply {
  const [key, position, chunk] = args as [Uint8Array, Uint8Array, Uint8Array];
  const cursor = parseCount(position, "ERR Second argument must be numeric");
  const badData = new ErrorReply("ERR received bad data");
  if (cursor === 1) {
    const shape = shapeOfHeader(chunk);
    if (shape === undefined) {
      throw badData;
    }
    BloomFilter.create(context.database, key, shape);
  } else {
    const filter = existing(context, key);
    const start = cursor - 1 - chunk.length;
    const end = layerEndAt(filter, start);
    if (start < 0) {
      throw badData;
    }
    if (end === undefined || start + chunk.length > end) {
      const cause =
        end === undefined ? "offset - no link found" : "chunk - Too big for current filter";
      throw new ErrorReply(`ERR invalid ${cause}`);
    }
    filter.write(start, chunk);
  }
  context.notify("d", "bf.loadchunk", key);
  return "OK";
}

/** An item has a bit in about so many blocks. */
const cost = (args: Args): number => 8 * args.length;
const adding = { flags: ["write", "denyoom"], keys: "RW access insert", cost } as const;
const reading = { flags: ["readonly", "fast"] } as const;

const definitions: readonly CommandDefinition[] = [
  {
    name: "bf.reserve",
    arity: -4,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    execute: reserve,
  },
  {
    name: "bf.add",
    arity: 3,
    ...adding,
    execute: (context, args) => addAll(context, args as KeyArgs)[0] as Reply,
  },
  {
    name: "bf.madd",
    arity: -3,
    ...adding,
    execute: (context, args) => addAll(context, args as KeyArgs),
  },
  { name: "bf.insert", arity: -4, ...adding, execute: insert },
  {
    name: "bf.exists",
    arity: 3,
    ...reading,
    cost,
    execute: (context, args) => haveAll(context, args as KeyArgs)[0] as Reply,
  },
  {
    name: "bf.mexists",
    arity: -3,
    ...reading,
    cost,
    execute: (context, args) => haveAll(context, args as KeyArgs),
  },
  {
    name: "bf.card",
    arity: 2,
    ...reading,
    execute({ database }, [key]) {
      const filter = BloomFilter.open(database, key as Uint8Array);
      return filter === undefined ? 0 : totalOf(filter.shape, "itemCount");
    },
  },
  { name: "bf.info", arity: -2, ...reading, execute: information },
  { name: "bf.debug", arity: 2, ...reading, execute: describe },
  { name: "bf.scandump", arity: 3, flags: ["readonly"], execute: scanDump },
  { name: "bf.loadchunk", arity: 4, flags: ["write", "denyoom"], execute: loadChunk },
];

export const bloomCommands: readonly Command[] = defineCommands(
  "bloom",
  definitions.map((definition) => ({ ...definition, featureLevel: release03Level })),
);
