// Checks members against the constraints of AWS's model, and reports what they violate together:
// "2 validation errors detected: Value 'x' at 'path' failed to satisfy constraint: ...; ...".
//
// AWS words a violation in two ways. The older has a path like `transactItems.1.member.put` and
// shows the value. The newer has one that begins with a capital, `TransactItems`, and does not.

import { TableError } from "../../../state/tables/index.ts";
import { DynamoDbError, validationError } from "../errors.ts";

/** More are not listed: a request may hold millions. */
const violationsMax = 100;

function shownValueOf(value: unknown): string {
  if (value === undefined || value === null) {
    return "null";
  }
  return `'${typeof value === "string" ? value : JSON.stringify(value)}'`;
}

/** One violation, without the envelope. `constraint` is like "Member must not be null". */
export function violationText(value: unknown, path: string, constraint: string): string {
  const shown = /^[A-Z]/.test(path) ? "" : `${shownValueOf(value)} `;
  return `Value ${shown}at '${path}' failed to satisfy constraint: ${constraint}`;
}

export function errorsDetected(texts: readonly string[]): DynamoDbError {
  const errors = texts.length === 1 ? "error" : "errors";
  return validationError(`${texts.length} validation ${errors} detected: ${texts.join("; ")}`);
}

export function isValidationException(error: unknown): error is DynamoDbError | TableError {
  return (
    (error instanceof DynamoDbError || error instanceof TableError) &&
    error.type === "ValidationException"
  );
}

/** Each check passes a member that is absent, but for `required`. */
export class Violations {
  #texts: string[] | undefined;

  add(value: unknown, path: string, constraint: string): void {
    this.#texts ??= [];
    if (this.#texts.length < violationsMax) {
      this.#texts.push(violationText(value, path, constraint));
    }
  }

  /** What it returns is defined only once `throwIfAny` has passed. */
  required<T>(value: T | undefined, path: string): T {
    if (value === undefined) {
      this.add(value, path, "Member must not be null");
    }
    return value as T;
  }

  /** Of a string, a list or a map. */
  length(value: string | object | undefined, path: string, min: number, max = Infinity): void {
    if (value === undefined) {
      return;
    }
    const isCounted = typeof value === "string" || Array.isArray(value);
    const { length } = isCounted ? value : Object.keys(value);
    if (length < min) {
      this.add(value, path, `Member must have length greater than or equal to ${min}`);
    } else if (length > max) {
      this.add(value, path, `Member must have length less than or equal to ${max}`);
    }
  }

  range(value: number | undefined, path: string, min: number, max = Infinity): void {
    if (value !== undefined && value < min) {
      this.add(value, path, `Member must have value greater than or equal to ${min}`);
    } else if (value !== undefined && value > max) {
      this.add(value, path, `Member must have value less than or equal to ${max}`);
    }
  }

  /** `pattern` is like /^...$/, and is shown without these anchors. */
  pattern(value: string | undefined, path: string, pattern: RegExp): void {
    if (value !== undefined && !pattern.test(value)) {
      const shown = pattern.source.slice(1, -1);
      this.add(value, path, `Member must satisfy regular expression pattern: ${shown}`);
    }
  }

  /** `allowed` is in the order in which AWS lists it. */
  oneOf<T extends string>(
    value: string | undefined,
    path: string,
    allowed: readonly T[],
  ): T | undefined {
    if (value !== undefined && !allowed.includes(value as T)) {
      this.add(value, path, `Member must satisfy enum value set: [${allowed.join(", ")}]`);
    }
    return value as T | undefined;
  }

  throwIfAny(): void {
    if (this.#texts !== undefined) {
      throw errorsDetected(this.#texts);
    }
  }

  /** For the operations that report one violation at a time. */
  throwFirst(): void {
    if (this.#texts !== undefined) {
      throw errorsDetected(this.#texts.slice(0, 1));
    }
  }
}
