// Sums the weights of the keys below a bound, from the directory and one page.

import type { PageTree } from "../tree/page-tree.ts";
import { weightOf } from "../tree/tree-layout.ts";

/** May throw MissingRecords. */
export function weightBelow(tree: PageTree, key: Uint8Array): number {
  const found = tree.locate(key);
  const slots = found < 0 ? -1 - found : found;
  const { groups, group, ref, page, layout } = tree;
  const refs = tree.refsOf(group);
  if (slots === page.count && ref === refs.at(-1) && group === groups.at(-1)) {
    return tree.weight;
  }
  let weight = weightBefore(groups, group) + weightBefore(refs, ref);
  for (let slot = 0; slot < slots; slot++) {
    weight += weightOf(layout, page, slot);
  }
  return weight;
}

function weightBefore<T extends { readonly weight: number }>(list: readonly T[], end: T): number {
  let weight = 0;
  for (let at = 0; list[at] !== end; at++) {
    weight += (list[at] as T).weight;
  }
  return weight;
}
