// The NextToken of a SELECT. It holds all that is needed to go on, so any member continues it, also
// after a restart. It grants nothing: each page is authorized and planned anew from the statement,
// and a token can only choose a place within what that statement reads.

import type { Item } from "../../../state/tables/index.ts";
import { type DynamoDbError, validationError } from "../errors.ts";
import { readAttributes } from "../validation/index.ts";

/** Where a page begins. */
export interface Cursor {
  /** The index of one of the statement's reads. */
  readonly read: number;
  /** Undefined at the start of that read. */
  readonly after: Item | undefined;
}

/** More than the keys of a table and an index need, even if JSON escapes each of their bytes. */
const tokenLengthMax = 65_536;

export function tokenMismatch(): DynamoDbError {
  return validationError("NextToken does not match request");
}

/** `digest` stands for the statement and for the table or index that it reads. */
export function encodeNextToken(digest: string, { read, after }: Cursor): string {
  return Buffer.from(JSON.stringify([digest, read, after])).toString("base64");
}

function parse(token: string): (Cursor & { readonly digest: unknown }) | undefined {
  try {
    const [digest, read, after] = JSON.parse(Buffer.from(token, "base64").toString()) as unknown[];
    return typeof read === "number" && Number.isInteger(read) && read >= 0
      ? { digest, read, after: after === null ? undefined : readAttributes(after) }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Whether the key fits the read is checked where it is used, as for any ExclusiveStartKey. */
export function decodeNextToken(token: string, digest: string, readCount: number): Cursor {
  const parsed = token.length <= tokenLengthMax ? parse(token) : undefined;
  if (parsed === undefined) {
    throw validationError("Invalid NextToken");
  }
  if (parsed.digest !== digest || parsed.read >= readCount) {
    throw tokenMismatch();
  }
  return parsed;
}
