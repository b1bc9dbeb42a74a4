// Cuts an item down to the paths of a projection.

import { type AttributeValue, type Item, setAttribute } from "../values/index.ts";
import { mergePaths, type PathTree } from "./paths.ts";
import type { Projection, Update } from "./trees.ts";

/** One projection serves all items of a page. */
const merged = new WeakMap<Projection, PathTree>();

/** Elements of a list keep their order and close ranks. What holds nothing chosen is left out. */
export function project(projection: Projection, item: Item): Item {
  return projectMap(merged.getOrInsertComputed(projection, mergePaths), item) ?? {};
}

/** UPDATED_OLD of the item before the update, UPDATED_NEW of the item after it. */
export function updatedAttributes(update: Update, item: Item): Item {
  return projectMap(mergePaths(update.map((action) => action.path)), item) ?? {};
}

// These walk the item and not the paths, so a long projection costs no more than a short one.

function projectMap(tree: PathTree, map: Item): Item | undefined {
  let chosen: Record<string, AttributeValue> | undefined;
  for (const name in map) {
    const part = projectValue(tree.children?.get(name), map[name] as AttributeValue);
    if (part !== undefined) {
      chosen ??= {};
      setAttribute(chosen, name, part);
    }
  }
  return chosen;
}

function projectValue(
  tree: PathTree | undefined,
  value: AttributeValue,
): AttributeValue | undefined {
  if (tree === undefined) {
    return undefined;
  }
  const { children } = tree;
  if (children === undefined) {
    return value;
  }
  if ("L" in value) {
    const chosen = value.L.map((element, at) => projectValue(children.get(at), element)).filter(
      (part) => part !== undefined,
    );
    return chosen.length === 0 ? undefined : { L: chosen };
  }
  const chosen = "M" in value ? projectMap(tree, value.M) : undefined;
  return chosen && { M: chosen };
}
