// Parses the options of GEOSEARCH and GEORADIUS.

import type { ScoredMembers } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { parseDouble } from "../arguments/floats.ts";
import { latitudeMax, longitudeMax, type Position, positionOf } from "./hash.ts";
import type { Shape } from "./search.ts";

/** BYBOX has the most. */
const optionValuesMax = 3;

const unknownUnit = "ERR unsupported unit provided. please use M, KM, FT, MI";
const notAMember = "ERR could not decode requested zset member";
const notPositive = "ERR COUNT must be > 0";
const anyWithoutCount = "ERR the ANY argument requires COUNT argument";

const metersPerUnit: Readonly<Record<string, number>> = { M: 1, KM: 1000, FT: 0.3048, MI: 1609.34 };

/** In meters. */
export function parseUnit(arg: Uint8Array): number {
  const meters = metersPerUnit[optionOf(arg)];
  if (meters === undefined) {
    throw new ErrorReply(unknownUnit);
  }
  return meters;
}

export function parsePosition(first: Uint8Array, second: Uint8Array): Position {
  const [longitude, latitude] = [parseDouble(first), parseDouble(second)];
  if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) {
    const pair = `${decimals(longitude)},${decimals(latitude)}`;
    throw new ErrorReply(`ERR invalid longitude,latitude pair ${pair}`);
  }
  return { longitude, latitude };
}

function decimals(value: number): string {
  return Number.isFinite(value) ? value.toFixed(6) : value > 0 ? "inf" : "-inf";
}

/** What a search returns, and where it looks. */
export interface SearchOptions {
  center: Position | undefined;
  shape: Shape | undefined;
  /** Meters in the unit of the shape, and of the distances that are returned. */
  unit: number;
  /** 0 for all. */
  count: number;
  /** Any `count` members will do, not only the nearest ones. */
  isAny: boolean;
  order: "ASC" | "DESC" | undefined;
  withDistance: boolean;
  withHash: boolean;
  withPosition: boolean;
  /** Where results are stored. */
  target: Uint8Array | undefined;
  /** Their scores are distances. */
  storesDistance: boolean;
}

/** GEOSEARCH and GEOSEARCHSTORE have options for the place; the others have it in front. */
export interface SearchForm {
  readonly name: string;
  readonly place: "coordinates" | "member" | "options";
  readonly isStored?: boolean;
  readonly isReadOnly?: boolean;
}

function parseRadius(radius: Uint8Array, unit: Uint8Array, options: SearchOptions): void {
  const value = parseDouble(radius, "ERR need numeric radius");
  if (value < 0) {
    throw new ErrorReply("ERR radius cannot be negative");
  }
  options.unit = parseUnit(unit);
  options.shape = { radius: value * options.unit };
}

function parseBox([width, height, unit]: Args, options: SearchOptions): void {
  const x = parseDouble(width as Uint8Array, "ERR need numeric width");
  const y = parseDouble(height as Uint8Array, "ERR need numeric height");
  if (x < 0 || y < 0) {
    throw new ErrorReply("ERR height or width cannot be negative");
  }
  options.unit = parseUnit(unit as Uint8Array);
  options.shape = { width: x * options.unit, height: y * options.unit };
}

function memberPosition(members: ScoredMembers, member: Uint8Array): Position {
  const score = members.scoreOf(member);
  if (score === undefined) {
    throw new ErrorReply(notAMember);
  }
  return positionOf(score);
}

/** Options without a value. Returns false for any other. */
function setFlag(options: SearchOptions, option: string): boolean {
  if (option === "ASC" || option === "DESC") {
    options.order = option;
  } else if (option === "ANY") {
    options.isAny = true;
  } else if (option === "WITHDIST") {
    options.withDistance = true;
  } else if (option === "WITHHASH") {
    options.withHash = true;
  } else if (option === "WITHCOORD") {
    options.withPosition = true;
  } else {
    return false;
  }
  return true;
}

class SearchParser {
  readonly options: SearchOptions = {
    center: undefined,
    shape: undefined,
    unit: 1,
    count: 0,
    isAny: false,
    order: undefined,
    withDistance: false,
    withHash: false,
    withPosition: false,
    target: undefined,
    storesDistance: false,
  };
  readonly #members: ScoredMembers;
  readonly #form: SearchForm;
  #origin: "FROMMEMBER" | "FROMLONLAT" | undefined;

  constructor(members: ScoredMembers, form: SearchForm) {
    this.#members = members;
    this.#form = form;
  }

  /** Reads what stands in front of the options; returns the number of arguments. */
  parsePlace([first, second, third, fourth]: Args): number {
    const { place } = this.#form;
    if (place === "coordinates") {
      this.options.center = parsePosition(first as Uint8Array, second as Uint8Array);
      parseRadius(third as Uint8Array, fourth as Uint8Array, this.options);
      return 4;
    }
    if (place === "member" && this.#members.size > 0) {
      this.options.center = memberPosition(this.#members, first as Uint8Array);
      parseRadius(second as Uint8Array, third as Uint8Array, this.options);
    }
    return place === "member" ? 3 : 0;
  }

  /** Returns how many values belong to the option. */
  parseOption(option: string, values: Args): number {
    const { options } = this;
    const { length } = values;
    if (setFlag(options, option)) {
      return 0;
    }
    if (option === "COUNT" && length > 0) {
      options.count = parseCount(values[0] as Uint8Array);
      if (options.count < 1) {
        throw new ErrorReply(notPositive);
      }
      return 1;
    }
    const taken =
      this.#form.place === "options"
        ? this.#parseSearch(option, values)
        : this.#parseTarget(option, values);
    if (taken === undefined) {
      throw new ErrorReply(syntaxError);
    }
    return taken;
  }

  #parseTarget(option: string, values: Args): number | undefined {
    const isTarget = option === "STORE" || option === "STOREDIST";
    if (!isTarget || values.length === 0 || this.#form.isReadOnly === true) {
      return undefined;
    }
    this.options.target = values[0];
    this.options.storesDistance = option === "STOREDIST";
    return 1;
  }

  #parseSearch(option: string, values: Args): number | undefined {
    const { options } = this;
    const { length } = values;
    const [first, second] = values as [Uint8Array, Uint8Array];
    if (option === "STOREDIST" && this.#form.isStored === true) {
      options.storesDistance = true;
      return 0;
    }
    if (option === "FROMMEMBER" && length > 0 && this.#origin !== "FROMLONLAT") {
      this.#origin = option;
      if (this.#members.size > 0) {
        options.center = memberPosition(this.#members, first);
      }
      return 1;
    }
    if (option === "FROMLONLAT" && length > 1 && this.#origin !== "FROMMEMBER") {
      this.#origin = option;
      options.center = parsePosition(first, second);
      return 2;
    }
    const isCircle = options.shape === undefined ? undefined : "radius" in options.shape;
    if (option === "BYRADIUS" && length > 1 && isCircle !== false) {
      parseRadius(first, second, options);
      return 2;
    }
    if (option === "BYBOX" && length > 2 && isCircle !== true) {
      parseBox(values, options);
      return 3;
    }
    return undefined;
  }

  /** What options must or must not come together. */
  check(): void {
    const { options } = this;
    const { name, place, isStored } = this.#form;
    const isShown = options.withDistance || options.withHash || options.withPosition;
    if (isShown && (isStored === true || options.target !== undefined)) {
      const what = isStored === true ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
      throw new ErrorReply(
        `ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`,
      );
    }
    if (place === "options" && this.#origin === undefined) {
      throw new ErrorReply(
        `ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`,
      );
    }
    if (place === "options" && options.shape === undefined) {
      throw new ErrorReply(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`);
    }
    if (options.isAny && options.count === 0) {
      throw new ErrorReply(anyWithoutCount);
    }
  }
}

/** `args` are what follows the key. Without members there may be neither center nor shape. */
export function parseSearch(args: Args, members: ScoredMembers, form: SearchForm): SearchOptions {
  const parser = new SearchParser(members, form);
  for (let at = parser.parsePlace(args); at < args.length; at++) {
    at += parser.parseOption(optionOf(args[at]), args.slice(at + 1, at + 1 + optionValuesMax));
  }
  parser.check();
  return parser.options;
}
