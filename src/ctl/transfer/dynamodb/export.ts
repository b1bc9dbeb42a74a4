// export --dynamodb: fetches a table as of one moment, in the form of export-file.ts. A member pins
// that moment, and gives one page after the other (src/protocols/dynamodb/operations/export.ts).

import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import type { Progress } from "../../output/progress.ts";
import { itemsText } from "./api.ts";
import { ClusterTables } from "./cluster-tables.ts";
import type { Definition } from "./definition.ts";
import { endLine, headLine, itemLines } from "./export-file.ts";

interface Page {
  readonly Items: readonly unknown[];
  readonly IsLast: boolean;
}

const service = "Quorate";

/** Resolves with a summary. */
export async function exportTable(
  context: Context,
  TableName: string,
  progress: Progress,
  write: (text: string) => Promise<void>,
): Promise<string> {
  using cluster = new ClusterTables(context, context.io.interruption());
  type Begun = Definition & { readonly ExportId: string };
  const { ExportId, ...definition } = await cluster.call<Begun>(
    "BeginExport",
    { TableName },
    service,
  );
  const total = definition.Table.ItemCount;
  const fetchPage = (): Promise<Page> => {
    const page = cluster.callOnce<Page>("ContinueExport", { ExportId }, service);
    // The next page is fetched while one is written. An error surfaces when it is awaited.
    page.catch(() => undefined);
    return page;
  };
  let count = 0;
  try {
    await write(headLine(definition));
    for (let next: Promise<Page> | undefined = fetchPage(); next !== undefined;) {
      const { Items, IsLast }: Page = await next;
      next = IsLast ? undefined : fetchPage();
      await write(itemLines(Items));
      count += Items.length;
      progress.count(count, "items", total);
    }
  } catch (error) {
    await cluster.tell("CancelExport", { ExportId }, service);
    throw error;
  }
  if (count !== total) {
    throw new CommandError(exitCodes.error, `the table had ${total} items, and ${count} arrived`);
  }
  await write(endLine(count));
  return itemsText(count);
}
