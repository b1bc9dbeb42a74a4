// Names and ARNs of tables. Every request may name a table either way.
//
// A cluster is one account, and has the same tables in every region. An ARN must name the region
// that its request was signed for, as at AWS.

import { DynamoDbError, validationError } from "./errors.ts";

/** The one of AWS's own examples. */
export const accountId = "123456789012";

const nameLengthMin = 3;
const nameLengthMax = 255;
export const namePattern = "[a-zA-Z0-9_.-]+";
const wholeName = new RegExp(`^${namePattern}$`);
const arnFormat = /^arn:([^:]+):([^:]+):([^:]+):([^:]*):([^/]+)\/([^/]*)$/;

const resourceNameRules =
  "'arn:<awsPartition>:<vendor>:<region>:<subscriber>:resourceType/resourceName', " +
  `where Resource name must have length less than or equal to ${nameLengthMax}, ` +
  `Resource name must have length greater than or equal to ${nameLengthMin}, ` +
  `Resource name must satisfy regular expression pattern: ${namePattern}`;

export const arnFormatRule: string = `Valid ARN format is ${resourceNameRules}`;

/** What batches say of any key of `RequestItems` that names no table. */
export const batchKeyRule: string =
  "Map keys must satisfy constraint: [Valid resource name or resource arn must be given. " +
  `Valid resource arn format is ${resourceNameRules}]`;

export function tableArn(region: string, name: string): string {
  return `arn:aws:dynamodb:${region}:${accountId}:table/${name}`;
}

/** Whether it is meant as one; it may be malformed. */
export function isArn(nameOrArn: string): boolean {
  return nameOrArn.startsWith("arn:");
}

/** Of a table or an index. */
export function isValidName(name: string): boolean {
  return name.length >= nameLengthMin && name.length <= nameLengthMax && wholeName.test(name);
}

function nameViolationOf(name: string): string | undefined {
  if (name.length < nameLengthMin) {
    return `have length greater than or equal to ${nameLengthMin}`;
  }
  if (name.length > nameLengthMax) {
    return `have length less than or equal to ${nameLengthMax}`;
  }
  return wholeName.test(name) ? undefined : `satisfy regular expression pattern: ${namePattern}`;
}

/** The constraint that the ARN of a table fails to satisfy, in AWS's words; undefined for none. */
export function arnViolationOf(arn: string, region: string): string | undefined {
  const match = arnFormat.exec(arn);
  if (match === null) {
    return arnFormatRule;
  }
  const [, partition, vendor, arnRegion, account = "", type, name = ""] = match;
  const nameViolation = nameViolationOf(name);
  const checks: readonly (readonly [boolean, string])[] = [
    [partition === "aws", "Invalid AWS partition"],
    [vendor === "dynamodb", "Invalid vendor code"],
    [arnRegion === region, "Invalid AWS region"],
    [/^\d{12}$/.test(account), "Invalid subscriber ID"],
    [type === "table", "Invalid resource type"],
    [nameViolation === undefined, `Table name of ARN must ${nameViolation}`],
  ];
  return checks.find(([holds]) => !holds)?.[1];
}

function accountOf(nameOrArn: string): string | undefined {
  return isArn(nameOrArn) ? nameOrArn.split(":", 5)[4] : accountId;
}

/** For batches and transactions, before their names are resolved. */
export function requireSingleAccount(namesOrArns: readonly string[]): void {
  if (new Set(namesOrArns.map(accountOf)).size > 1) {
    throw validationError(
      "Invalid request! All tables in the request must be from a single account.",
    );
  }
}

/**
 * The name of the table that a valid name or ARN stands for. Operations on items refuse another
 * account only after all that the request alone shows, so they call this last.
 */
export function resolveTableName(nameOrArn: string): string {
  if (!isArn(nameOrArn)) {
    return nameOrArn;
  }
  if (accountOf(nameOrArn) !== accountId) {
    const message = `Access is denied: the tables here belong to the account ${accountId}`;
    throw new DynamoDbError("AccessDeniedException", message);
  }
  return nameOrArn.slice(nameOrArn.indexOf("/") + 1);
}
