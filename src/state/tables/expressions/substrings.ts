// Finds a text in another in linear time.
//
// V8 does so only for a part of up to 250 characters. A longer one can take it as many steps as the
// product of both lengths, which is tens of seconds within one item.

const builtInLengthMax = 250;

export function hasSubstring(whole: string, part: string): boolean {
  return part.length <= builtInLengthMax || part.length > whole.length
    ? whole.includes(part)
    : knuthMorrisPratt(whole, part);
}

function knuthMorrisPratt(whole: string, part: string): boolean {
  /** For each prefix of `part`, by its length: the longest shorter one with which it ends. */
  const borders = new Int32Array(part.length + 1);
  const extend = (matched: number, code: number): number => {
    let length = matched;
    while (length > 0 && part.charCodeAt(length) !== code) {
      length = borders[length] as number;
    }
    return part.charCodeAt(length) === code ? length + 1 : 0;
  };
  for (let at = 1; at < part.length; at++) {
    borders[at + 1] = extend(borders[at] as number, part.charCodeAt(at));
  }
  let matched = 0;
  for (let at = 0; at < whole.length && matched < part.length; at++) {
    matched = extend(matched, whole.charCodeAt(at));
  }
  return matched === part.length;
}
