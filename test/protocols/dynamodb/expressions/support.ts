// Requests made of an expression and those of some ready values that it names.

import type { AttributeValue } from "../../../../src/state/tables/index.ts";

export const text = (S: string): AttributeValue => ({ S });
export const number = (value: number | string): AttributeValue => ({ N: String(value) });
export const list = (...elements: readonly string[]): AttributeValue => ({ L: elements.map(text) });
export const binary = (...bytes: readonly number[]): { B: string } => ({
  B: Uint8Array.from(bytes).toBase64(),
});

export type Values = Readonly<Record<string, AttributeValue>>;

export const readyValues: Values = {
  ":one": number(1),
  ":two": number(2),
  ":ten": number(10),
  ":x": text("x"),
  ":y": text("y"),
  ":yes": { BOOL: true },
  ":list": list("z"),
  ":set": { SS: ["red"] },
};

/** Each `#name` stands for `name`, but for `#undefined`. */
export function requestOf(expressions: Record<string, string>, values: Values = {}): Request {
  const used = new Set(
    Object.values(expressions)
      .join(" ")
      .match(/[#:]\w+/g),
  );
  const names = [...used].filter((word) => word.startsWith("#") && word !== "#undefined");
  const given = Object.entries({ ...readyValues, ...values }).filter(([key]) => used.has(key));
  return {
    ...expressions,
    ...(names.length > 0 && {
      ExpressionAttributeNames: Object.fromEntries(names.map((name) => [name, name.slice(1)])),
    }),
    ...(given.length > 0 && { ExpressionAttributeValues: Object.fromEntries(given) }),
  };
}

export type Request = Readonly<Record<string, unknown>>;

/** The message of the ValidationException that `work` must throw. */
export function refusalOf(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    if ((error as { type?: string }).type === "ValidationException") {
      return (error as Error).message;
    }
    throw error;
  }
  throw new Error("it was not refused");
}

/** As a tree comes out of the log. */
export function logged<T>(tree: T): T {
  return JSON.parse(JSON.stringify(tree)) as T;
}
