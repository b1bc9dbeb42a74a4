// Reads what AWS's export of a table to S3 has written, once it is downloaded:
//
//   AWSDynamoDB/<id>/manifest-summary.json    the table's ARN, the format, the number of items
//   AWSDynamoDB/<id>/manifest-files.json      a line for each data file: its key, MD5, and items
//   AWSDynamoDB/<id>/data/<name>.json.gz      a line for each item

import { createHash } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { glob, readFile } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { pipeline } from "node:stream/promises";
import { decodeTextFile } from "../../../base/text/text-file.ts";
import { textOf } from "../../command-line/failure.ts";
import { visibleLine } from "../../output/visible.ts";
import { isJsonObject, type Json } from "./api.ts";
import {
  faultAt,
  incrementalHint,
  invalidInput,
  ionHint,
  isGzip,
  itemOf,
  linesOf,
  type SourceItem,
  type TableSource,
} from "./source.ts";

interface DataFile {
  readonly path: string;
  readonly itemCount: number;
  readonly md5: unknown;
}

const summaryName = "manifest-summary.json";
const filesName = "manifest-files.json";
export const manifestNames: readonly string[] = [summaryName, filesName];
const downloadHint = "download the whole export again, as with aws s3 sync";

/** `folder` is that of the export, or one above it that has no other. */
export async function openAwsExport(folder: string): Promise<TableSource> {
  const summaryPath = await findSummary(folder);
  const summary = await readJsonFile(summaryPath);
  if (summary["exportType"] === "INCREMENTAL_EXPORT" || "exportFromTime" in summary) {
    throw invalidInput(`${summaryPath} is of an incremental export`, incrementalHint);
  }
  if (summary["outputFormat"] !== "DYNAMODB_JSON") {
    const format = JSON.stringify(summary["outputFormat"]);
    throw invalidInput(`${summaryPath} is of an export in the format ${format}`, ionHint);
  }
  const files = await dataFilesOf(dirname(summaryPath));
  const itemCount = files.reduce((sum, file) => sum + file.itemCount, 0);
  if (itemCount !== summary["itemCount"]) {
    const told = JSON.stringify(summary["itemCount"]);
    const text = `${summaryPath} counts ${told} items, and ${filesName} ${itemCount}`;
    throw invalidInput(text, downloadHint);
  }
  const tableName = /:table\/([^/]+)$/.exec(String(summary["tableArn"]))?.[1];
  return { tableName, definition: undefined, itemCount, items: () => itemsOf(files) };
}

export async function readJsonFile(path: string): Promise<Json> {
  const bytes = await readFile(path);
  let value: unknown;
  try {
    value = JSON.parse(decodeTextFile(bytes));
  } catch (error) {
    throw invalidInput(`${path} is not JSON: ${visibleLine(textOf(error))}`);
  }
  if (!isJsonObject(value)) {
    throw invalidInput(`${path} is not a JSON object`);
  }
  return value;
}

async function findSummary(folder: string): Promise<string> {
  const patterns = [summaryName, `*/${summaryName}`, `{,*/}AWSDynamoDB/*/${summaryName}`];
  const found = await Array.fromAsync(glob(patterns, { cwd: folder }));
  const [only, ...others] = found.includes(summaryName) ? [summaryName] : found.toSorted();
  if (only === undefined) {
    const hint = `AWS writes it last. Wait until the export has completed, and ${downloadHint}`;
    throw invalidInput(`${folder} has no ${summaryName}`, hint);
  }
  if (others.length > 0) {
    const folders = [only, ...others].map((path) => join(folder, dirname(path))).join(", ");
    throw invalidInput(`${folder} has ${found.length} exports`, `name one of them: ${folders}`);
  }
  return join(folder, only);
}

async function dataFilesOf(folder: string): Promise<DataFile[]> {
  const files: DataFile[] = [];
  for await (const line of linesOf(join(folder, filesName))) {
    const { dataFileS3Key: key, itemCount, md5Checksum: md5 } = line.fields;
    if (typeof key !== "string" || typeof itemCount !== "number") {
      throw faultAt(line, 'it lacks "dataFileS3Key" or "itemCount"');
    }
    // Downloaded one by one they lie beside the manifests, and may have been unpacked.
    const name = posix.basename(key);
    const path = [name, name.replace(/\.gz$/, "")]
      .flatMap((each) => [join(folder, "data", each), join(folder, each)])
      .find((each) => existsSync(each));
    if (path !== undefined) {
      files.push({ path, itemCount, md5 });
    } else if (itemCount > 0) {
      throw invalidInput(`${join(folder, "data", visibleLine(name))} is missing`, downloadHint);
    }
  }
  return files;
}

async function* itemsOf(files: readonly DataFile[]): AsyncGenerator<SourceItem, void> {
  for (const { path, itemCount, md5 } of files) {
    // The checksum is of the packed file.
    if (typeof md5 === "string" && (await isGzip(path)) && (await md5Of(path)) !== md5) {
      throw invalidInput(`${path} does not have the checksum of its manifest`, downloadHint);
    }
    let count = 0;
    for await (const line of linesOf(path)) {
      count++;
      yield itemOf(line);
    }
    if (count !== itemCount) {
      const text = `${path} has ${count} items, and its manifest counts ${itemCount}`;
      throw invalidInput(text, downloadHint);
    }
  }
}

async function md5Of(path: string): Promise<string> {
  const hash = createHash("md5");
  await pipeline(createReadStream(path), hash);
  return hash.digest("base64");
}
