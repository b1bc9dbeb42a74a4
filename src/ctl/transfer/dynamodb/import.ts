// import --dynamodb: brings one table from AWS's export files, from a file of export --dynamodb, or
// from a running endpoint. All input is checked before the table is created.

import { createReadStream, createWriteStream } from "node:fs";
import { stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { type Arguments, type Context, isSet, textFlag } from "../../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted, textOf } from "../../command-line/failure.ts";
import { visibleLine } from "../../output/visible.ts";
import { createSpool } from "../spool.ts";
import { isJsonObject, itemsText, type Json } from "./api.ts";
import { manifestNames, openAwsExport, readJsonFile } from "./aws-export.ts";
import { ClusterTables } from "./cluster-tables.ts";
import { creationOf, type Definition, type Description, keyTextOf } from "./definition.ts";
import { Destination } from "./destination.ts";
import { scanToFile } from "./endpoint-scan.ts";
import { openExportFile } from "./export-file.ts";
import { checkSource } from "./import-check.ts";
import { faultAt, invalidInput, type TableSource } from "./source.ts";

/** `given` is a path, "-" for standard input, or the URL of an endpoint. */
export async function importTable(context: Context, argv: Arguments, given: string): Promise<void> {
  const url = endpointOf(given);
  const tableName = textFlag(argv, "table");
  if ((url === undefined) !== (tableName === "")) {
    throw url === undefined
      ? badArguments("--table names a table at an endpoint", "--dest-table names the new table")
      : badArguments("an import from an endpoint needs --table");
  }
  const schemaPath = textFlag(argv, "schema");
  const schema = schemaPath === "" ? undefined : definitionOf(await readJsonFile(schemaPath));
  using cluster = new ClusterTables(context, context.io.interruption());
  const destinationOf = (name: string | undefined): Destination => {
    const chosen = textFlag(argv, "dest-table") || name;
    if (chosen === undefined) {
      throw badArguments("the input does not name its table", "give --dest-table");
    }
    return new Destination(context, cluster, chosen);
  };
  try {
    await using spool = await createSpool();
    let source: TableSource;
    if (url === undefined) {
      source = await openFiles(context, given, spool.path, isSet(argv, "no-manifest"));
    } else {
      // A scan takes long, and AWS bills it.
      await destinationOf(tableName).findEmpty();
      const mayChange = isSet(argv, "allow-stale");
      await scanToFile(context, { url, tableName, mayChange }, spool.path);
      source = await openExportFile(spool.path, `the scan of ${tableName}`, false);
    }
    const destination = destinationOf(source.tableName ?? schema?.Table.TableName);
    const definition =
      schema === undefined ? source.definition : { ...source.definition, ...schema };
    await copy(context, isSet(argv, "dry-run"), { ...source, definition }, destination);
  } catch (error) {
    // An interrupt takes precedence over the errors that it causes.
    if (!(error instanceof IncompleteTable)) {
      failIfInterrupted(context.io.interruption());
    }
    throw error;
  }
}

function badArguments(text: string, hint?: string): CommandError {
  return new CommandError(exitCodes.badArguments, text, hint);
}

/** Undefined for a path. No endpoint is ever taken from AWS's configuration. */
function endpointOf(given: string): URL | undefined {
  if (!/^\w+:\/\//.test(given)) {
    return undefined;
  }
  const url = URL.parse(given);
  if (url?.protocol === "s3:") {
    throw badArguments("import reads no bucket", "download the export first, as with aws s3 sync");
  }
  if (url === null || !/^https?:$/.test(url.protocol) || url.username + url.password !== "") {
    throw badArguments(
      "an endpoint is an HTTP(S) URL without credentials",
      "such as https://dynamodb.eu-west-1.amazonaws.com; credentials are found as by AWS's tools",
    );
  }
  return url;
}

/** From the reply of DescribeTable, or the input of CreateTable. */
function definitionOf(json: Json): Definition {
  const definition = isJsonObject(json["Table"])
    ? json
    : { Table: json, ...("Tags" in json ? { Tags: json["Tags"] } : {}) };
  return definition as unknown as Definition;
}

async function openFiles(
  context: Context,
  path: string,
  spoolPath: string,
  mayLackManifest: boolean,
): Promise<TableSource> {
  const { io } = context;
  const found = path === "-" ? undefined : await stat(path);
  if (found?.isDirectory() === true) {
    return openAwsExport(path);
  }
  if (found?.isFile() === true) {
    return manifestNames.includes(basename(path))
      ? openAwsExport(dirname(path))
      : openExportFile(path, path, mayLackManifest);
  }
  const stream = path === "-" ? io.stdinStream() : createReadStream(path);
  await pipeline(stream, createWriteStream(spoolPath), { signal: io.interruption() });
  return openExportFile(spoolPath, path === "-" ? "standard input" : path, mayLackManifest);
}

async function copy(
  context: Context,
  isDryRun: boolean,
  source: TableSource,
  destination: Destination,
): Promise<void> {
  const { name } = destination;
  const existing = await destination.findEmpty();
  const { definition, creation } = plan(source.definition, existing, name);
  const { itemCount, refusingIndexes } = await checkSource(context, source, creation);
  const [refusal] = refusingIndexes;
  if (existing !== undefined && refusal !== undefined) {
    const hint = "create that index after the import";
    throw faultAt(refusal[1], `the index ${refusal[0]} of ${name} refuses this item`, hint);
  }
  if (isDryRun) {
    context.io.line(`${itemsText(itemCount)} would be imported into ${name}`);
    return;
  }
  const lateIndexes = new Set(refusingIndexes.keys());
  if (existing === undefined) {
    await destination.create(definition, lateIndexes);
  } else {
    // The check may have taken hours.
    await destination.findEmpty();
  }
  try {
    await destination.fill(source, itemCount);
    if (existing === undefined) {
      await destination.finish(definition, lateIndexes);
    }
  } catch (error) {
    throw new IncompleteTable(error, destination, itemCount);
  }
  const note = existing === undefined ? "" : ", which keeps its own indexes and settings";
  context.io.line(`${itemsText(itemCount)} imported into ${name}${note}`);
}

/** The definition that items are checked by, and the same as the input of CreateTable. */
function plan(
  given: Definition | undefined,
  existing: Description | undefined,
  name: string,
): { readonly definition: Definition; readonly creation: Json } {
  const definition = existing === undefined ? given : { Table: existing };
  if (definition === undefined) {
    throw invalidInput(
      `there is no table ${visibleLine(name)}, and AWS's export files do not tell its key`,
      "create the table first, or give --schema the output of aws dynamodb describe-table",
    );
  }
  let creation: Json;
  let keys: readonly string[];
  try {
    creation = creationOf(definition, name);
    keys = [given ?? definition, definition].map(({ Table }) => keyTextOf(Table));
  } catch (error) {
    const text = "the schema is neither a reply of DescribeTable nor an input of CreateTable";
    throw new CommandError(exitCodes.invalidInput, text, undefined, { cause: error });
  }
  if (keys[0] !== keys[1]) {
    throw invalidInput(`the key of the source is ${keys[0]}, and that of ${name} ${keys[1]}`);
  }
  return { definition, creation };
}

class IncompleteTable extends CommandError {
  constructor(cause: unknown, { name, writtenCount }: Destination, itemCount: number) {
    const lack =
      writtenCount === itemCount
        ? "all items were written, but indexes or settings may be missing"
        : `${writtenCount} of ${itemsText(itemCount)} were acknowledged`;
    super(
      cause instanceof CommandError ? cause.exitCode : exitCodes.error,
      `${textOf(cause)}; ${name} is incomplete: ${lack}`,
      "delete that table before you import it again",
      { cause },
    );
  }
}
