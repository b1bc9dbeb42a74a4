// Splits an expression into tokens, and tells what can be seen in them without parsing.

export interface Token {
  /**
   * "name", "#" or ":" for placeholders, "index", "end", and "unknown" for a character that has no
   * meaning. Of a keyword it is the word in capitals, and of punctuation the text.
   */
  readonly kind: string;
  readonly text: string;
  readonly start: number;
}

/** A leading zero is a token of its own, as at AWS. */
const tokenSyntax = /([A-Za-z]\w*)|([#:])\w+|(0|[1-9]\d*)|(<[>=]|>=|[-+=<>()[\],.])|[^ \t\r\n]/gu;

/** The last token is the end. */
export function tokenize(text: string, keywords: ReadonlySet<string>): Token[] {
  const tokens: Token[] = [];
  for (const match of text.matchAll(tokenSyntax)) {
    const [whole, word, sigil, index, punctuation] = match;
    let kind = sigil ?? punctuation ?? (index === undefined ? "unknown" : "index");
    if (word !== undefined) {
      kind = keywords.has(word.toUpperCase()) ? word.toUpperCase() : "name";
    }
    tokens.push({ kind, text: whole, start: match.index });
  }
  tokens.push({ kind: "end", text: "<EOF>", start: text.length });
  return tokens;
}

export const comparators: ReadonlySet<string> = new Set(["=", "<>", "<", "<=", ">", ">="]);

/** Whether the parenthesis at `at` begins the operands of a function or of IN. */
function opensList(tokens: readonly Token[], at: number): boolean {
  const before = tokens[at - 1]?.kind;
  return before === "name" || before === "IN";
}

export function hasUnclosedParenthesis(tokens: readonly Token[]): boolean {
  return countOf(tokens, "(") > countOf(tokens, ")");
}

/** Whether one pair that only groups holds nothing but another pair. */
export function hasRedundantParentheses(tokens: readonly Token[]): boolean {
  const open: number[] = [];
  return tokens.some(({ kind }, at) => {
    if (kind === "(") {
      open.push(at);
    }
    const start = kind === ")" ? open.pop() : undefined;
    return (
      start !== undefined &&
      tokens[start - 1]?.kind === "(" &&
      tokens[at + 1]?.kind === ")" &&
      !opensList(tokens, start - 1)
    );
  });
}

/** Functions count, and so do the tokens of the given kinds. */
export function countOperators(tokens: readonly Token[], operators: ReadonlySet<string>): number {
  const isOperator = ({ kind }: Token, at: number): boolean =>
    operators.has(kind) || (kind === "name" && tokens[at + 1]?.kind === "(");
  return tokens.filter(isOperator).length;
}

function countOf(tokens: readonly Token[], kind: string): number {
  return tokens.filter((token) => token.kind === kind).length;
}
