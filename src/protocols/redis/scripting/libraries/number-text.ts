// Numbers as C's printf writes them with "%.14g" and the like.

/** No higher power of 5 fits into the 53 bits of a double. */
const fivesMax = 22;

/** `digits` is how many significant digits are written at most, up to 14. */
export function numberText(value: number, digits: number): string {
  if (!Number.isFinite(value)) {
    return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  }
  const sign = value < 0 || Object.is(value, -0) ? "-" : "";
  const size = Math.abs(value);
  const shortest = String(size);
  // Here neither C nor JavaScript writes an exponent.
  if (shortest.length <= digits && (size === 0 || (size >= 1e-4 && size < 1e14))) {
    return sign + shortest;
  }
  const [figures, exponent] = rounded(size, digits);
  if (exponent >= digits || exponent < -4) {
    const exponentText = String(Math.abs(exponent)).padStart(2, "0");
    return `${sign}${withPoint(figures, 1)}e${exponent < 0 ? "-" : "+"}${exponentText}`;
  }
  return exponent < 0
    ? sign + withPoint("0".repeat(-exponent) + figures, 1)
    : sign + withPoint(figures, exponent + 1);
}

/** In the middle of two, C takes the one with the even digit, and JavaScript the larger one. */
function rounded(size: number, digits: number): [figures: string, exponent: number] {
  const [shortest, exponent] = figuresOf(size.toExponential());
  const isInMiddle =
    shortest.length === digits + 1 &&
    /[02468]5$/.test(shortest) &&
    isExactly(size, BigInt(shortest), exponent - digits);
  return isInMiddle ? [shortest.slice(0, -1), exponent] : figuresOf(size.toExponential(digits - 1));
}

/** For the double that is nearest to `figures` times 10 to the `power`. */
function isExactly(size: number, figures: bigint, power: number): boolean {
  return power < 0
    ? -power <= fivesMax && figures % 5n ** BigInt(-power) === 0n
    : power <= fivesMax && BigInt(size) === figures * 10n ** BigInt(power);
}

function figuresOf(exponential: string): [figures: string, exponent: number] {
  const at = exponential.indexOf("e");
  return [exponential.charAt(0) + exponential.slice(2, at), Number(exponential.slice(at + 1))];
}

/** Without zeros at the end. */
function withPoint(figures: string, at: number): string {
  let end = figures.length;
  while (end > at && figures[end - 1] === "0") {
    end--;
  }
  return end > at ? `${figures.slice(0, at)}.${figures.slice(at, end)}` : figures.slice(0, at);
}
