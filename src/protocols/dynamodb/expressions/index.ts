// expressions: turns the expressions and legacy parameters of a request into syntax trees.
//
// A text is parsed and checked once (parser.ts, checked-syntax.ts); each request then fills in its
// own placeholders (binding.ts). Errors are ValidationExceptions in AWS's words, without the
// envelope that some operations add. Read next: requests.ts.

export { inOperandsMax } from "./binding.ts";
export { checkConditionalOperator } from "./legacy-conditions.ts";
export * from "./operand-rules.ts";
export { operatorsMax } from "./parser.ts";
export * from "./requests.ts";
