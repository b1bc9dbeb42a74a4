// Translates AttributeUpdates and AttributesToGet, which are older than expressions.

import {
  invalidParameter,
  isSet,
  type Path,
  type Projection,
  typeOf,
  type Update,
  type UpdateAction,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import {
  readString,
  readStrings,
  readStructure,
  type Structure,
  type DataReader,
  valueReader,
  Violations,
} from "../validation/index.ts";
import { readEntries } from "./legacy-conditions.ts";

function actionOf(attribute: string, entry: Structure, read: DataReader): UpdateAction {
  const violations = new Violations();
  const action = violations.oneOf(
    readString(entry, "Action") ?? "PUT",
    `attributeUpdates.${attribute}.member.action`,
    ["ADD", "DELETE", "PUT"],
  );
  violations.throwIfAny();
  const path: Path = [attribute];
  const json = readStructure(entry, "Value");
  if (json === undefined) {
    if (action !== "DELETE") {
      throw invalidParameter("Only DELETE action is allowed when no attribute value is specified");
    }
    return { kind: "REMOVE", path };
  }
  const value = read(json);
  if (action === "DELETE" && !isSet(value)) {
    throw invalidParameter(
      `DELETE action with value is not supported for the type ${typeOf(value)}`,
    );
  }
  if (action === "ADD" && !(isSet(value) || "N" in value || "L" in value)) {
    throw invalidParameter(`ADD action is not supported for the type ${typeOf(value)}`);
  }
  return action === "ADD" || action === "DELETE"
    ? { kind: action, path, value, isLegacy: true }
    : { kind: "SET", path, term: { kind: "value", value } };
}

export function readAttributeUpdates(input: Structure): Update {
  const read = valueReader();
  return readEntries(input, "AttributeUpdates").map(([name, entry]) => actionOf(name, entry, read));
}

export function readAttributesToGet(input: Structure): Projection | undefined {
  const names = readStrings(input, "AttributesToGet");
  if (names === undefined) {
    return undefined;
  }
  const violations = new Violations();
  violations.length(names, "attributesToGet", 1);
  violations.throwIfAny();
  const seen = new Set<string>();
  for (const name of names) {
    if (name === "") {
      throw validationError("Empty attribute name");
    }
    if (seen.has(name)) {
      throw invalidParameter(`Duplicate value in attribute name: ${name}`);
    }
    seen.add(name);
  }
  return names.map((name) => [name]);
}
