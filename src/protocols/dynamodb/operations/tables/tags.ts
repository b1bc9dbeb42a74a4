// TagResource, UntagResource and ListTagsOfResource.

import { checkTagCount, readTags, type Tag, taggedTable } from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { validationError } from "../../errors.ts";
import { arnViolationOf, resolveTableName } from "../../table-names.ts";
import {
  readString,
  readStrings,
  readStructures,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { changeCatalog } from "./change-catalog.ts";
import { memberPath } from "./name-members.ts";

const keyLengthMax = 128;
const valueLengthMax = 256;
const arnLengthMax = 1283;
const tagText = /^[\p{L}\p{Z}\p{N}_.:/=+\-@]*$/u;

/** In characters. Their number matters only if there are too many code units. */
function checkLength(
  violations: Violations,
  text: string | undefined,
  path: string,
  min: number,
  max: number,
): void {
  const fits = text !== undefined && Array.from(text.slice(0, 2 * max + 1)).length <= max;
  violations.length(text, path, min, fits ? Number.POSITIVE_INFINITY : max);
}

export function readTagMembers(input: Structure, violations: Violations): Tag[] | undefined {
  return readStructures(input, "Tags")?.map((tag, at) => {
    const path = memberPath("tags", at);
    const key = violations.required(readString(tag, "Key"), `${path}.key`);
    const value = violations.required(readString(tag, "Value"), `${path}.value`);
    checkLength(violations, key, `${path}.key`, 1, keyLengthMax);
    checkLength(violations, value, `${path}.value`, 0, valueLengthMax);
    return [key, value];
  });
}

export function checkTags(tags: readonly Tag[]): void {
  const keys = new Set<string>();
  for (const [key, value] of tags) {
    if (keys.has(key)) {
      throw validationError(`Duplicate Tag Keys provided as input: Duplicate Tag Key found ${key}`);
    }
    if (key.toLowerCase().startsWith("aws:")) {
      throw validationError(`Tag Key cannot be prefixed with aws:, Key: ${key}`);
    }
    if (!tagText.test(key)) {
      throw validationError(`The Tag Key provided is invalid, Key: ${key}`);
    }
    if (!tagText.test(value)) {
      throw validationError(`The Tag Value provided is invalid, Value: ${value}`);
    }
    keys.add(key);
  }
  checkTagCount(keys.size);
}

function readResourceArn(input: Structure, violations: Violations): string {
  const arn = violations.required(readString(input, "ResourceArn"), "resourceArn");
  violations.length(arn, "resourceArn", 1, arnLengthMax);
  return arn;
}

/** Another account is refused before another region. */
function tableNameOf(arn: string, region: string): string {
  const arnRegion = arn.split(":")[3] ?? "";
  const name = arnViolationOf(arn, arnRegion) === undefined ? resolveTableName(arn) : undefined;
  if (name === undefined || arnRegion !== region) {
    throw validationError(`Invalid TableArn: Invalid ResourceArn provided as input ${arn}`);
  }
  return name;
}

export const tagResource: Handler = async (input, context) => {
  const violations = new Violations();
  const arn = readResourceArn(input, violations);
  const added = violations.required(readTagMembers(input, violations), "tags");
  violations.throwIfAny();
  const name = tableNameOf(arn, context.region);
  if (added.length === 0) {
    throw validationError("Atleast one Tag needs to be provided as Input.");
  }
  checkTags(added);
  await changeCatalog(context, { kind: "updateTags", name, arn, added, removedKeys: [] });
  return {};
};

export const untagResource: Handler = async (input, context) => {
  const violations = new Violations();
  const arn = readResourceArn(input, violations);
  const removedKeys = violations.required(readStrings(input, "TagKeys"), "tagKeys");
  removedKeys?.forEach((key, at) =>
    checkLength(violations, key, memberPath("tagKeys", at), 1, keyLengthMax),
  );
  violations.throwIfAny();
  const name = tableNameOf(arn, context.region);
  if (removedKeys.length === 0) {
    throw validationError("Atleast one Tag Key needs to be provided as Input.");
  }
  checkTagCount(new Set(removedKeys).size);
  const unique = [...new Set(removedKeys)];
  await changeCatalog(context, { kind: "updateTags", name, arn, added: [], removedKeys: unique });
  return {};
};

/** All tags fit into one page, so there is never a `NextToken`. */
export const listTagsOfResource: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const arn = readResourceArn(input, violations);
  violations.throwIfAny();
  const name = tableNameOf(arn, region);
  return executor.read(caller, [name], (data) => ({
    Tags: readTags(data, taggedTable(data, name, arn).id).map(([Key, Value]) => ({ Key, Value })),
  }));
};
