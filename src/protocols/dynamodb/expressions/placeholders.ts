// ExpressionAttributeNames and ExpressionAttributeValues: each must be defined, and each used.

import {
  type AttributeValue,
  nestingLevelsMax,
  sizeOfValue,
  utf8Length,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import {
  asString,
  AttributeReader,
  readStructure,
  type Structure,
  type DataReader,
  valueReader,
} from "../validation/index.ts";
import { ExpressionError, expressionTooLarge, refuse } from "./expression-error.ts";

/** @limit dynamodb: Length of a placeholder, with its `#` or `:`. It is refused. */
export const placeholderBytesMax = 255;
/** @limit dynamodb: What all placeholders stand for, counted at each use. It is refused. */
export const substitutedBytesMax = 2 * 1024 * 1024;

const namesMember = "ExpressionAttributeNames";
const valuesMember = "ExpressionAttributeValues";

function readKeys(map: Structure | undefined, member: string, syntax: RegExp): readonly string[] {
  if (map === undefined) {
    return [];
  }
  const keys = Object.keys(map);
  if (keys.length === 0) {
    throw validationError(`${member} must not be empty`);
  }
  for (const key of keys) {
    if (!syntax.test(key)) {
      throw validationError(`${member} contains invalid key: Syntax error; key: "${key}"`);
    }
    if (key.length > placeholderBytesMax) {
      throw validationError(
        `${member} contains invalid key: The expression attribute map contains a key that is ` +
          `too long; size of key: ${key.length}`,
      );
    }
  }
  return keys;
}

/** A value that is only compared may have one level more than an item. */
const operandLevelsMax = nestingLevelsMax + 1;

export function operandReader(): DataReader {
  return valueReader("current", operandLevelsMax);
}

export class Placeholders {
  readonly #names = new Map<string, string>();
  readonly #values = new Map<string, AttributeValue>();
  readonly #used = new Set<string>();
  #substitutedBytes = 0;

  constructor(input: Structure) {
    const names = readStructure(input, namesMember);
    for (const key of readKeys(names, namesMember, /^#\w+$/)) {
      const name = asString(names?.[key] ?? "");
      if (name === "") {
        throw validationError(
          `${namesMember} contains invalid value: Empty attribute name for key ${key}`,
        );
      }
      this.#names.set(key, name);
    }
    const values = readStructure(input, valuesMember);
    const reader = new AttributeReader("current", substitutedBytesMax);
    for (const key of readKeys(values, valuesMember, /^:\w+$/)) {
      this.#values.set(key, reader.value(values?.[key], operandLevelsMax));
    }
  }

  /** A tree holds a name or value wherever it is used, so it can be far larger than its request. */
  get substitutedBytes(): number {
    return this.#substitutedBytes;
  }

  /** Throws ExpressionError if it is not defined, as `name` and `value` do. */
  require(placeholder: string): void {
    if (!this.#names.has(placeholder) && !this.#values.has(placeholder)) {
      throw new ExpressionError(
        placeholder.startsWith("#")
          ? "An expression attribute name used in the document path is not defined; " +
              `attribute name: ${placeholder}`
          : "An expression attribute value used in expression is not defined; " +
              `attribute value: ${placeholder}`,
      );
    }
  }

  name(placeholder: string): string {
    return this.#use(this.#names, placeholder, utf8Length);
  }

  value(placeholder: string): AttributeValue {
    return this.#use(this.#values, placeholder, sizeOfValue);
  }

  #use<T>(meanings: ReadonlyMap<string, T>, placeholder: string, sizeOf: (it: T) => number): T {
    this.require(placeholder);
    const meaning = meanings.get(placeholder) as T;
    this.#used.add(placeholder);
    this.#substitutedBytes += sizeOf(meaning);
    if (this.#substitutedBytes > substitutedBytesMax) {
      refuse(expressionTooLarge);
    }
    return meaning;
  }

  checkAllUsed(): void {
    if (this.#used.size < this.#names.size + this.#values.size) {
      this.#checkUsed(this.#names, namesMember);
      this.#checkUsed(this.#values, valuesMember);
    }
  }

  #checkUsed(meanings: ReadonlyMap<string, unknown>, member: string): void {
    const unused = [...meanings.keys()].filter((key) => !this.#used.has(key));
    if (unused.length > 0) {
      throw validationError(
        `Value provided in ${member} unused in expressions: keys: {${unused.join(", ")}}`,
      );
    }
  }
}
