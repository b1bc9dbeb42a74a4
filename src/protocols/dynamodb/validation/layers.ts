// Which of AWS's two generations of validation reads a request. The current one hands over what its
// JSON parser finds too deep. Such a request is invalid in any case, so only the error differs.

import { ownValue } from "../../../base/index.ts";
import { nestingLevelsMax } from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import { type Layer, readAttributeValue } from "./attribute-values.ts";
import { isValidationException } from "./constraints.ts";
import { isAbsent, readStructure, type Structure } from "./members.ts";

/** Objects and arrays within each other. */
const currentLayerDepthMax = 127;

function isDeeperThan(json: unknown, depth: number): boolean {
  return (
    typeof json === "object" &&
    json !== null &&
    (depth === 0 || Object.values(json).some((member) => isDeeperThan(member, depth - 1)))
  );
}

/** Reads a request as the layer does that AWS gives it to. */
export function readInLayer<T>(
  input: Structure,
  requiredMembers: readonly string[],
  read: (layer: Layer) => T,
): T {
  try {
    return read("current");
  } catch (error) {
    const isHandedOver =
      isValidationException(error) &&
      (requiredMembers.some((name) => isAbsent(ownValue(input, name))) ||
        isDeeperThan(input, currentLayerDepthMax));
    if (isHandedOver) {
      read("older");
    }
    throw error;
  }
}

/** The older layer names the placeholder of an invalid value. */
export function checkValuesInOlderLayer(input: Structure): void {
  const values = readStructure(input, "ExpressionAttributeValues") ?? {};
  for (const [key, value] of Object.entries(values)) {
    try {
      readAttributeValue(value, "older", nestingLevelsMax + 1);
    } catch (error) {
      throw isValidationException(error)
        ? validationError(
            `ExpressionAttributeValues contains invalid value: ${error.message} for key ${key}`,
          )
        : error;
    }
  }
}
