// Lists streams or backups a page at a time: those of the tables that the caller may read.

import { permissionsOf } from "../../../admission/index.ts";
import { tableKeyRange, type TableResources } from "../../../state/tables/index.ts";
import type { RequestContext } from "../context.ts";

/** The most that a page has, and how many are read at once. */
export const pageResourcesMax = 100;
/** A page ends early once so many were looked at. */
const examinedMax = 1_000;

export interface ResourceQuery<Name, Resource> {
  /** Undefined for those of all tables. */
  readonly tableName: string | undefined;
  readonly after: Name | undefined;
  readonly limit: number;
  readonly matches?: (resource: Resource) => boolean;
}

export interface ResourcePage<Resource> {
  readonly found: readonly Resource[];
  /** What the next page goes on behind; undefined on the last. */
  readonly last?: Resource | undefined;
}

export async function listResources<
  Name extends { readonly tableName: string },
  Resource extends Name,
>(
  { executor, handle, caller, clock }: RequestContext,
  resources: TableResources<Name, Resource>,
  { tableName, after, limit, matches }: ResourceQuery<Name, Resource>,
): Promise<ResourcePage<Resource>> {
  const mayRead = (resource: Resource): boolean => {
    const { key, rangeEnd } = tableKeyRange(resource.tableName);
    return permissionsOf(handle.auth, caller).read(key, rangeEnd) === undefined;
  };
  const tableNames = tableName === undefined ? [] : [tableName];
  const found: Resource[] = [];
  for (let from = after, examined = 0; ; examined += pageResourcesMax) {
    const listed = await executor.read(caller, tableNames, (data) =>
      resources.list(data, tableName, pageResourcesMax, from),
    );
    for (const resource of listed.filter(mayRead)) {
      const isMatch = matches?.(resource) ?? true;
      if (isMatch && found.length === limit) {
        return { found, last: found.at(-1) };
      }
      if (isMatch) {
        found.push(resource);
      } else if (examined >= examinedMax) {
        // Only one that the caller may read can end a page: its ARN has the table's name.
        return { found, last: resource };
      }
    }
    if (listed.length < pageResourcesMax) {
      return { found };
    }
    from = listed.at(-1);
    // Any number that the caller may not read can follow.
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
}
