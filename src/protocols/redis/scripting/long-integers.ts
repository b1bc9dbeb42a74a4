// In WebAssembly a `long` of C has 32 bits, and on the machines that Redis runs on 64. Those of
// Lua's own functions that use one get help here where 32 are too few, as for a time in
// milliseconds in `string.format("%d")`.

import { latin1 } from "../commands/arguments/arguments.ts";
import { luaTypes } from "./lua-layout.ts";
import type { HostFunction, LuaState } from "./lua-state.ts";

/** Flags, width, precision and kind of what takes an argument, or "%%". */
const conversions = /%%|%([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?([^])/g;
const bases: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };
/** Of Lua's loops: as long as it takes to look at a byte of a text here. */
const iterationsPerByte = 8;
const iterationsPerConversion = 30;
/** For a long integer, and beside that for each digit of one that is read. */
const iterationsPerLong = 500;
const iterationsPerDigit = 60;
/** Beyond the end of every string. */
const farPosition = 2 ** 30;
const unsignedMax = 2n ** 64n - 1n;

function isSigned(kind: string): boolean {
  return kind === "d" || kind === "i";
}

function fits32(value: number, kind: string): boolean {
  return isSigned(kind) ? Math.abs(value) < 2 ** 31 : value > -1 && value < 2 ** 32;
}

/** What does not fit becomes the smallest integer, as on x86-64. */
function longOf(value: number, kind: string): bigint {
  const fits = value >= -(2 ** 63) && value < 2 ** (isSigned(kind) ? 63 : 64);
  const long = fits ? BigInt(Math.trunc(value)) : -(2n ** 63n);
  return isSigned(kind) ? long : BigInt.asUintN(64, long);
}

function prefixOf(long: bigint, flags: string, kind: string): string {
  if (isSigned(kind)) {
    return long < 0n ? "-" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : "";
  }
  return flags.includes("#") && bases[kind] === 16 ? "0x" : "";
}

/** As printf writes one that is not 0. */
function printed(
  long: bigint,
  [, flags = "", width, precision, kind = ""]: RegExpExecArray,
): string {
  const prefix = prefixOf(long, flags, kind);
  const octalMark = flags.includes("#") && kind === "o" ? "0" : "";
  const digits = octalMark + (long < 0n ? -long : long).toString(bases[kind]);
  const isFilled = flags.includes("0") && !flags.includes("-") && precision === undefined;
  const digitsMin = isFilled ? Number(width) - prefix.length : Number(precision ?? 0);
  const text = prefix + digits.padStart(digitsMin, "0");
  const padded = flags.includes("-") ? text.padEnd(Number(width)) : text.padStart(Number(width));
  return kind === "X" ? padded.toUpperCase() : padded;
}

function textOf(lua: LuaState, index: number): string {
  const bytes = lua.bytesAt(index);
  lua.loops.add(bytes.length * iterationsPerByte);
  return latin1(bytes);
}

/** Lua gets long integers as strings, and "%s" for them. */
function format(body: HostFunction): HostFunction {
  return (lua) => {
    const layout = lua.typeAt(1) === luaTypes.string ? textOf(lua, 1) : "";
    const { top } = lua;
    let changed = "";
    let changedEnd = 0;
    let argument = 1;
    for (const conversion of layout.matchAll(conversions)) {
      lua.loops.addWeight(iterationsPerConversion);
      const kind = conversion[4];
      if (kind !== undefined && ++argument > top) {
        break;
      }
      const value = kind !== undefined && kind in bases ? lua.numberAt(argument) : 0;
      if (kind !== undefined && !fits32(value, kind)) {
        lua.loops.addWeight(iterationsPerLong);
        lua.pushText(printed(longOf(value, kind), conversion));
        lua.replace(argument);
        changed += `${layout.slice(changedEnd, conversion.index)}%s`;
        changedEnd = conversion.index + conversion[0].length;
      }
    }
    if (changedEnd > 0) {
      lua.pushBytes(Buffer.from(changed + layout.slice(changedEnd), "latin1"));
      lua.replace(1);
    }
    return body(lua);
  };
}

/** With another base than 10. Lua has checked the digits, and stopped at the greatest number. */
function tonumber(body: HostFunction): HostFunction {
  return (lua) => {
    const base = lua.top < 2 || lua.typeAt(2) === luaTypes.nil ? 10 : Math.trunc(lua.numberAt(2));
    const results = body(lua);
    if (base === 10 || lua.typeAt(-1) !== luaTypes.number) {
      return results;
    }
    const start = base === 16 ? /(-?)(?:0x)?([\da-z]+)/i : /(-?)([\da-z]+)/i;
    const [, minus, digits = ""] = start.exec(textOf(lua, 1)) ?? [];
    const values = Array.from(digits.replace(/^0+/, "").slice(0, 65), (digit) =>
      Number.parseInt(digit, base),
    );
    lua.loops.addWeight(iterationsPerLong + values.length * iterationsPerDigit);
    lua.pop();
    // Its C library takes "0x" for a number.
    if (values.some(Number.isNaN)) {
      lua.pushNil();
    } else {
      const long = values.reduce((sum, value) => sum * BigInt(base) + BigInt(value), 0n);
      const signed = minus === "-" ? BigInt.asUintN(64, -long) : long;
      lua.pushNumber(Number(long > unsignedMax ? unsignedMax : signed));
    }
    return results;
  };
}

/** For functions whose second and third arguments are positions in a string. */
function withPositions(body: HostFunction): HostFunction {
  return (lua) => {
    for (let index = 2; index <= 3 && index <= lua.top; index++) {
      const position = lua.numberAt(index);
      if (Math.abs(position) > farPosition && Math.abs(position) < 2 ** 63) {
        lua.pushNumber(Math.sign(position) * farPosition);
        lua.replace(index);
      }
    }
    return body(lua);
  };
}

/** By the names of the functions. */
export const withLongIntegers: Readonly<Record<string, (body: HostFunction) => HostFunction>> = {
  format,
  tonumber,
  byte: withPositions,
  sub: withPositions,
};
