// What an import reads a table from, and the lines of JSON in its files.

import { createReadStream } from "node:fs";
import { pipeline, type Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { createGunzip } from "node:zlib";
import { TextError, TextLines } from "../../../base/text/text-file.ts";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import { checkFileKind } from "../file-check.ts";
import { isJsonObject, type Json } from "./api.ts";
import type { Definition } from "./definition.ts";

export interface TableSource {
  readonly tableName: string | undefined;
  /** AWS's export files have none. */
  readonly definition: Definition | undefined;
  /** If it is known before they are read. */
  readonly itemCount: number | undefined;
  /** May be read again. If an item is missing, it fails with CommandError at its end at last. */
  items(): AsyncGenerator<SourceItem, void>;
}

export interface Place {
  /** For messages. */
  readonly file: string;
  readonly line: number;
}

export interface Line extends Place {
  readonly fields: Json;
  readonly length: number;
}

export interface SourceItem extends Place {
  /** Unchecked. */
  readonly item: unknown;
  /** Of its JSON. */
  readonly length: number;
}

/** No item has as many, however its JSON is escaped. */
const lineBytesMax = 16 * 1024 * 1024;

export function invalidInput(text: string, hint?: string): CommandError {
  return new CommandError(exitCodes.invalidInput, text, hint);
}

export function faultAt({ file, line }: Place, text: string, hint?: string): CommandError {
  return invalidInput(`${file}, line ${line}: ${text}`, hint);
}

/** By its content: browsers unpack what they download, and may keep its name. */
export async function isGzip(path: string): Promise<boolean> {
  return (await buffer(createReadStream(path, { end: 1 }))).toString("hex") === "1f8b";
}

/** The JSON objects on the lines of a file, which may be packed by gzip. */
export async function* linesOf(path: string, file: string = path): AsyncGenerator<Line, void> {
  const isPacked = await isGzip(path);
  if (!isPacked) {
    await checkFileKind(path, "text", file);
  }
  const stored = createReadStream(path);
  // An error of either stream ends the loop below.
  const chunks: Readable = isPacked ? pipeline(stored, createGunzip(), () => {}) : stored;
  const lines = new TextLines();
  let [line, pendingBytes] = [0, 0];
  try {
    for await (const chunk of chunks as AsyncIterable<Buffer>) {
      lines.push(chunk);
      pendingBytes += chunk.length;
      for (let text = lines.next(); text !== undefined; text = lines.next()) {
        pendingBytes = 0;
        yield* parsed({ file, line: ++line }, text);
      }
      if (pendingBytes > lineBytesMax) {
        throw faultAt({ file, line: line + 1 }, "it is longer than any item");
      }
    }
    yield* parsed({ file, line: line + 1 }, lines.end() ?? "");
  } catch (error) {
    if (error instanceof TextError) {
      throw invalidInput(`${file}, ${error.message}`);
    }
    const isOfGzip = (error as NodeJS.ErrnoException).code?.startsWith("Z_") === true;
    throw isOfGzip ? invalidInput(`${file} is damaged or cut off: ${textOf(error)}`) : error;
  }
}

export const ionHint =
  "only DynamoDB JSON is read: export the table again with --export-format DYNAMODB_JSON";
export const incrementalHint =
  "it has only the changes of a period, not the table: make a full export";

/** Nothing for an empty line. */
function parsed(place: Place, text: string): Line[] {
  if (text.trim() === "") {
    return [];
  }
  let fields: unknown;
  try {
    fields = JSON.parse(text);
  } catch {
    if (text.startsWith("$ion_")) {
      throw invalidInput(`${place.file} is in Amazon Ion`, ionHint);
    }
    throw faultAt(place, "it is not JSON", 'each line holds one item: {"Item": {...}}');
  }
  if (!isJsonObject(fields)) {
    throw faultAt(place, "it is not a JSON object");
  }
  return [{ ...place, fields, length: text.length }];
}

export function itemOf({ file, line, fields, length }: Line): SourceItem {
  if ("Item" in fields) {
    return { file, line, item: fields["Item"], length };
  }
  throw "Keys" in fields && "Metadata" in fields
    ? invalidInput(`${file} is of an incremental export`, incrementalHint)
    : faultAt({ file, line }, 'it has no "Item"');
}
