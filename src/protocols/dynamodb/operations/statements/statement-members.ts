// The members that give a statement, alone or as an element of a batch or a transaction.

import type { LoopClock } from "../../../../base/index.ts";
import {
  type AttributeValue,
  itemBytesMax,
  nestingLevelsMax,
} from "../../../../state/tables/index.ts";
import {
  asStructure,
  AttributeReader,
  readBoolean,
  readList,
  readString,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { readReturnsItemOnFailure } from "../items/write-members.ts";

/** @limit dynamodb: Characters of a PartiQL statement. It is refused. */
const statementLengthMax = 8_192;
const sliceMs = 10;

export interface GivenStatement {
  readonly text: string;
  /** Unchecked. */
  readonly parameters: readonly unknown[];
  readonly isConsistent: boolean;
  readonly returnsItemOnFailure: boolean;
}

/** `path` is that of the statement within the request, with a final dot. */
export function readStatement(input: Structure, violations: Violations, path = ""): GivenStatement {
  const text = violations.required(readString(input, "Statement"), `${path}statement`);
  violations.length(text, `${path}statement`, 1, statementLengthMax);
  const parameters = readList(input, "Parameters");
  violations.length(parameters, `${path}parameters`, 1);
  return {
    text,
    parameters: parameters ?? [],
    isConsistent: readBoolean(input, "ConsistentRead") === true,
    returnsItemOnFailure: readReturnsItemOnFailure(input, violations, path),
  };
}

/** The list of that name, which must have from 1 to `countMax` elements. */
export function readStatements(
  input: Structure,
  name: string,
  countMax: number,
  violations: Violations,
): GivenStatement[] {
  const path = name.charAt(0).toLowerCase() + name.slice(1);
  const ofList = new Violations();
  const list = ofList.required(readList(input, name), path);
  ofList.length(list, path, 1, countMax);
  ofList.throwIfAny();
  return list.map((element, at) =>
    readStatement(asStructure(element ?? {}), violations, `${path}.${at + 1}.member.`),
  );
}

/** Together they have no more elements than an item can have, which bounds the work on them. */
export function readParameters({ parameters }: GivenStatement): AttributeValue[] {
  const reader = new AttributeReader("older", itemBytesMax);
  return parameters.map((parameter) => reader.value(parameter, nestingLevelsMax));
}

/** Compiles one statement after the other. Other work comes between those that take long. */
export async function compileEach<Compiled>(
  clock: LoopClock,
  statements: readonly GivenStatement[],
  compile: (given: GivenStatement, at: number) => Compiled,
): Promise<Compiled[]> {
  const compiled: Compiled[] = [];
  let sinceMs = clock.monotonicMs();
  for (const [at, given] of statements.entries()) {
    if (clock.monotonicMs() - sinceMs >= sliceMs) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      sinceMs = clock.monotonicMs();
    }
    compiled.push(compile(given, at));
  }
  return compiled;
}
