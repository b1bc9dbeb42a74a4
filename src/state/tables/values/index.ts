// values: the types of attributes, with their sizes, their order, and their forms in the store.

export * from "./attribute-value.ts";
export * from "./binary.ts";
export * from "./comparison.ts";
export * from "./key-encoding.ts";
export {
  addNumbers,
  compareNumbers,
  isBigDecimal,
  negateNumber,
  parseNumber,
  parseNumberAsBigDecimal,
  subtractNumbers,
} from "./numbers.ts";
export * from "./sets.ts";
export * from "./sizes.ts";
export * from "./stored-item.ts";
