// Positions of the elements of a list: byte strings whose order is that of the list. Between any
// two there is always another one, so an insertion changes no other element.
//
// A position is a path of whole numbers. A list that only grows at its ends has paths of one
// number, and the next ones are one more or one less. What is inserted between two neighbours gets
// a longer path where no number is free. Paths are ordered number by number, a path before those
// that continue it.
//
// A number is written so that bytes order it too, and no number begins another one: from -64 to 63
// in one byte, others in up to 8. Those below 0 have the bits of -1 - number turned round.

/** The numbers that one byte holds, on either side of 0. */
const shortNumbers = 64;
/** The gap between inserted neighbours, which leaves numbers free for further ones. */
const gap = 8;

type Path = readonly number[];

/** How many bytes follow the first one of a number, of which `value` is what is written. */
function digitsOf(value: number): number {
  let digits = value < shortNumbers ? 0 : 1;
  for (let rest = value - shortNumbers; rest > 0xff; rest = Math.floor(rest / 256)) {
    digits++;
  }
  return digits;
}

function valueOf(number: number): number {
  return number < 0 ? -1 - number : number;
}

/** Returns where the next one goes. */
function writeNumber(bytes: Uint8Array, at: number, number: number): number {
  const value = valueOf(number);
  const flip = number < 0 ? 0xff : 0;
  const digits = digitsOf(value);
  bytes[at] = (0x80 + (digits === 0 ? value : shortNumbers + digits)) ^ flip;
  let rest = value - shortNumbers;
  for (let digit = digits; digit > 0; digit--) {
    bytes[at + digit] = (rest % 256) ^ flip;
    rest = Math.floor(rest / 256);
  }
  return at + 1 + digits;
}

function encode(path: Path): Uint8Array {
  let length = 0;
  for (const number of path) {
    length += 1 + digitsOf(valueOf(number));
  }
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const number of path) {
    at = writeNumber(bytes, at, number);
  }
  return bytes;
}

function decode(position: Uint8Array): number[] {
  const path: number[] = [];
  for (let at = 0; at < position.length;) {
    const flip = (position[at] as number) < 0x80 ? 0xff : 0;
    const first = ((position[at++] as number) ^ flip) - 0x80;
    let value = first;
    if (first >= shortNumbers) {
      value = 0;
      for (let digits = first - shortNumbers; digits > 0; digits--) {
        value = value * 256 + ((position[at++] as number) ^ flip);
      }
      value += shortNumbers;
    }
    path.push(flip === 0 ? value : -1 - value);
  }
  return path;
}

/** The next position behind the last one; undefined for the first element of a list. */
export function positionAfter(last: Uint8Array | undefined): Uint8Array {
  return encode([last === undefined ? 0 : (decode(last)[0] as number) + 1]);
}

/** The same in front of the first one. */
export function positionBefore(first: Uint8Array | undefined): Uint8Array {
  return encode([first === undefined ? 0 : (decode(first)[0] as number) - 1]);
}

/** A position between two neighbours. */
export function positionBetween(before: Uint8Array, after: Uint8Array): Uint8Array {
  return encode(pathBetween(decode(before), decode(after)));
}

function pathBetween(before: Path, after: Path): Path {
  const shared = before.findIndex((number, level) => number !== after[level]);
  if (shared === -1) {
    // `after` continues `before`: there is always room below its next number.
    return [...before, (after[before.length] as number) - gap];
  }
  const low = before[shared] as number;
  const high = after[shared] as number;
  if (high - low > 1) {
    return [...before.slice(0, shared), low + Math.min(gap, (high - low) >> 1)];
  }
  // Nothing between the two stands below `before`, where numbers go on without end.
  return before.length === shared + 1
    ? [...before, 0]
    : [...before.slice(0, shared + 1), (before[shared + 1] as number) + gap];
}
