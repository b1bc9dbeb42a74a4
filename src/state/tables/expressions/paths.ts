// Document paths: following them, naming them, and merging several into a tree.

import { attributeOf, type AttributeValue, type Item } from "../values/index.ts";
import type { Path } from "./trees.ts";

export function childOf(
  parent: AttributeValue | undefined,
  element: string | number,
): AttributeValue | undefined {
  if (parent === undefined) {
    return undefined;
  }
  if (typeof element === "number") {
    return "L" in parent ? parent.L[element] : undefined;
  }
  return "M" in parent ? attributeOf(parent.M, element) : undefined;
}

/** Undefined if the path leads nowhere. */
export function valueAt(item: Item, path: Path): AttributeValue | undefined {
  let value = attributeOf(item, path[0]);
  for (let at = 1; at < path.length; at++) {
    value = childOf(value, path[at] as string | number);
  }
  return value;
}

/** As AWS's errors show it: `a.b[0]` is `[a, b, [0]]`. */
export function formatPath(path: Path): string {
  const elements = path.map((element) => (typeof element === "number" ? `[${element}]` : element));
  return `[${elements.join(", ")}]`;
}

/** Paths with their common beginnings merged. */
export interface PathTree {
  /** The index of the first path that leads here. */
  readonly first: number;
  /** Undefined where a path ends. */
  children: Map<string | number, PathTree> | undefined;
}

/** A path that lies within another one adds nothing. */
export function mergePaths(paths: readonly Path[]): PathTree {
  const root: PathTree = { first: 0, children: new Map() };
  paths.forEach((path, index) => insertPath(root, path, index));
  return root;
}

function insertPath(root: PathTree, path: Path, index: number): void {
  let node = root;
  for (const [at, element] of path.entries()) {
    if (node.children === undefined) {
      return;
    }
    node = node.children.getOrInsertComputed(element, () => ({
      first: index,
      children: at + 1 < path.length ? new Map() : undefined,
    }));
  }
  node.children = undefined;
}

interface Clash {
  readonly verb: "overlap" | "conflict";
  /** The index of the other path. */
  readonly other: number;
}

function clashWith(root: PathTree, path: Path): Clash | undefined {
  let node = root;
  for (const element of path) {
    if (node.children === undefined) {
      break;
    }
    const child = node.children.get(element);
    if (child === undefined) {
      const [sibling = element] = node.children.keys();
      return typeof sibling === typeof element
        ? undefined
        : { verb: "conflict", other: node.first };
    }
    node = child;
  }
  return { verb: "overlap", other: node.first };
}

/**
 * AWS's sentence for the first path that contains an earlier one or lies within it, or else for the
 * first that takes for a list what an earlier one takes for a map, or the reverse.
 */
export function pathClash(paths: readonly Path[]): string | undefined {
  if (paths.length < 2) {
    return undefined;
  }
  const root = mergePaths([]);
  let conflict: string | undefined;
  for (const [index, path] of paths.entries()) {
    const clash = clashWith(root, path);
    if (clash?.verb === "overlap") {
      return describeClash(clash, paths, path);
    }
    conflict ??= clash && describeClash(clash, paths, path);
    insertPath(root, path, index);
  }
  return conflict;
}

function describeClash({ verb, other }: Clash, paths: readonly Path[], path: Path): string {
  return (
    `Two document paths ${verb} with each other; must remove or rewrite one of these paths; ` +
    `path one: ${formatPath(paths[other] as Path)}, path two: ${formatPath(path)}`
  );
}
