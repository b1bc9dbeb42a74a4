// Splits an inline request into its arguments, as Redis does: at blanks, with quotes around what
// contains some. Inside double quotes \n, \r, \t, \b, \a and \x41 stand for one byte; inside single
// quotes only \' does.

const blank = /[ \t\n\r\v\f\0]/;
const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" };

/** `line` has a character for each byte. Undefined for quotes that do not end where they must. */
export function splitInline(line: string): string[] | undefined {
  const words: string[] = [];
  let at = 0;
  for (;;) {
    while (at < line.length && blank.test(line.charAt(at))) {
      at++;
    }
    if (at === line.length) {
      return words;
    }
    const word = new Word(line, at);
    if (!word.read()) {
      return undefined;
    }
    words.push(word.text);
    at = word.at;
  }
}

class Word {
  text = "";
  at: number;
  readonly #line: string;

  constructor(line: string, at: number) {
    this.#line = line;
    this.at = at;
  }

  /** False when quotes are not closed, or something follows them. */
  read(): boolean {
    for (; this.at < this.#line.length; this.at++) {
      const character = this.#line.charAt(this.at);
      if (blank.test(character)) {
        return true;
      }
      if (character === '"' || character === "'") {
        return this.#readQuoted(character);
      }
      this.text += character;
    }
    return true;
  }

  #readQuoted(quote: string): boolean {
    for (this.at++; this.at < this.#line.length; this.at++) {
      const character = this.#line.charAt(this.at);
      if (character === quote) {
        this.at++;
        return this.at === this.#line.length || blank.test(this.#line.charAt(this.at));
      }
      this.text += character === "\\" ? this.#readEscaped(quote) : character;
    }
    return false;
  }

  /** Leaves `at` on the last character that belongs to it. */
  #readEscaped(quote: string): string {
    const next = this.#line.charAt(this.at + 1);
    if (quote === "'") {
      this.at += next === "'" ? 1 : 0;
      return next === "'" ? "'" : "\\";
    }
    const digits = this.#line.slice(this.at + 2, this.at + 4);
    if (next === "x" && /^[\da-f]{2}$/i.test(digits)) {
      this.at += 3;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    // A backslash at the very end stands for itself, and leaves the quotes open.
    this.at += next === "" ? 0 : 1;
    return next === "" ? "\\" : (escapes[next] ?? next);
  }
}
