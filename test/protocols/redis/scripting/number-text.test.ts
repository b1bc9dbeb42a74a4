import { expect, it } from "vitest";
import { numberText } from "../../../../src/protocols/redis/scripting/libraries/number-text.ts";

it.each([
  [0, 14, "0"],
  [-0, 14, "-0"],
  [100, 14, "100"],
  [100, 2, "1e+02"],
  [0.0001, 14, "0.0001"],
  [0.00001, 14, "1e-05"],
  [1e14, 14, "1e+14"],
  [-1.123456789012345, 14, "-1.1234567890123"],
  [5e-324, 14, "4.9406564584125e-324"],
  // Exactly in the middle.
  [0.125, 2, "0.12"],
  [0.375, 2, "0.38"],
  [250, 1, "2e+02"],
  [1234567890123.25, 14, "1234567890123.2"],
  // Only their shortest texts are.
  [0.45, 1, "0.5"],
  [0.85, 1, "0.8"],
  [2.5e30, 1, "2e+30"],
])("writes %d with %i digits as printf does", (value, digits, text) => {
  expect(numberText(value, digits)).toBe(text);
});
