// The file of export --dynamodb. Its items are lines as in AWS's exports; the first line tells what
// those lack, and the last one that the file is complete:
//
//   {"Export":1,"Table":{...},"TimeToLiveDescription":{...},"Tags":[...]}
//   {"Item":{"id":{"S":"a"}}}
//   {"End":true,"ItemCount":1}

import { isJsonObject } from "./api.ts";
import type { Definition } from "./definition.ts";
import {
  faultAt,
  invalidInput,
  itemOf,
  linesOf,
  type SourceItem,
  type TableSource,
} from "./source.ts";

const exportFormat = 1;

export function headLine({ Table, TimeToLiveDescription, Tags }: Definition): string {
  return `${JSON.stringify({ Export: exportFormat, Table, TimeToLiveDescription, Tags })}\n`;
}

export function itemLines(items: readonly unknown[]): string {
  return items.map((Item) => `${JSON.stringify({ Item })}\n`).join("");
}

export function endLine(ItemCount: number): string {
  return `${JSON.stringify({ End: true, ItemCount })}\n`;
}

/** A file of items alone is taken only if `mayLackManifest`. `file` is its name in messages. */
export async function openExportFile(
  path: string,
  file: string,
  mayLackManifest: boolean,
): Promise<TableSource> {
  await using lines = linesOf(path, file);
  const { value: first } = await lines.next();
  if (first === undefined) {
    throw invalidInput(`${file} is empty`, "the command that was to write it may have failed");
  }
  const { fields } = first;
  if ("Export" in fields) {
    if (fields["Export"] !== exportFormat || !isJsonObject(fields["Table"])) {
      throw faultAt(first, "this version does not know the format", "use a newer quoratectl");
    }
    const definition = fields as unknown as Definition;
    const { TableName: tableName } = definition.Table;
    return { tableName, definition, itemCount: undefined, items: () => exported(path, file) };
  }
  if ("export" in fields) {
    throw invalidInput(`${file} has etcd's keys`, "import it without --dynamodb");
  }
  itemOf(first);
  if (!mayLackManifest) {
    throw invalidInput(
      `${file} has only items, and may be one of several files of an export`,
      "name the folder with manifest-summary.json; --no-manifest takes the file as the whole table",
    );
  }
  async function* items(): AsyncGenerator<SourceItem, void> {
    for await (const line of linesOf(path, file)) {
      yield itemOf(line);
    }
  }
  return { tableName: undefined, definition: undefined, itemCount: undefined, items };
}

async function* exported(path: string, file: string): AsyncGenerator<SourceItem, void> {
  await using lines = linesOf(path, file);
  await lines.next();
  let [count, hasEnded] = [0, false];
  for await (const line of lines) {
    if (hasEnded) {
      throw faultAt(line, "something follows the end of the export");
    }
    hasEnded = line.fields["End"] === true;
    if (!hasEnded) {
      count++;
      yield itemOf(line);
    } else if (line.fields["ItemCount"] !== count) {
      const told = JSON.stringify(line.fields["ItemCount"]);
      throw faultAt(line, `the export had ${told} items, and ${count} are here`);
    }
  }
  if (!hasEnded) {
    throw invalidInput(`${file} is cut off: its last line is missing`);
  }
}
