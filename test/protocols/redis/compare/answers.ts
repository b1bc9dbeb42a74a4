// Replies as they are on the wire, in both versions of the protocol.

/**
 * "+OK", "-ERR ...", ":1", "$text", ",1.5", "null $", "null *" and "_"; or a list, which begins
 * with "%" for a map (keys and values in turn) and with "~" for a set.
 */
export type Answer = string | readonly Answer[];

export interface Answers {
  readonly answers: readonly Answer[];
  /** Messages that came between them. */
  readonly pushed: readonly Answer[];
}

/** `text` has one character for each byte. Undefined when there are fewer than `count` yet. */
export function parseAnswers(text: string, count: number): Answers | undefined {
  const reader = new AnswerReader(text);
  const answers = reader.take(count);
  return answers && { answers, pushed: reader.pushed };
}

class AnswerReader {
  readonly pushed: Answer[] = [];
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  take(length: number, before: readonly Answer[] = []): readonly Answer[] | undefined {
    const answers = [...before];
    for (let left = length; left > 0; left--) {
      const answer = this.#next();
      if (answer === undefined) {
        return undefined;
      }
      answers.push(answer);
    }
    return answers;
  }

  #next(): Answer | undefined {
    const end = this.#text.indexOf("\r\n", this.#at);
    if (end === -1) {
      return undefined;
    }
    const line = this.#text.slice(this.#at, end);
    this.#at = end + 2;
    const marker = line.charAt(0);
    const length = Number(line.slice(1));
    if (marker === ">") {
      const message = this.take(length);
      this.pushed.push(message ?? []);
      return message && this.#next();
    }
    if (!"*%~$".includes(marker)) {
      return line;
    }
    if (length < 0) {
      return `null ${marker}`;
    }
    if (marker !== "$") {
      const before = marker === "*" ? [] : [marker];
      return this.take(marker === "%" ? 2 * length : length, before);
    }
    const bulk = this.#text.slice(this.#at, this.#at + length);
    this.#at += length + 2;
    return this.#at > this.#text.length ? undefined : `$${bulk}`;
  }
}
