// Reads a range of any length for `get --stream`, at one revision, and prints each piece before the
// next one arrives. It uses KV.RangeStream (etcd 3.7) where the server has it. Otherwise, and where
// each piece must be a document of its own, it reads pages.

import { grpcStatus } from "../../base/index.ts";
import { ClientError } from "../../client/transport/index.ts";
import {
  type RangeRequest,
  RangeRequestSortOrder,
  RangeRequestSortTarget,
} from "../../wire/index.ts";
import type { Context } from "../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../command-line/failure.ts";
import { readPages } from "./pages.ts";
import type { Printer } from "../output/printer.ts";

export async function printPieces(
  context: Context,
  request: Partial<RangeRequest>,
  printer: Printer,
): Promise<void> {
  const { sortOrder, sortTarget = RangeRequestSortTarget.KEY } = request;
  if (sortOrder !== RangeRequestSortOrder.NONE || sortTarget !== RangeRequestSortTarget.KEY) {
    throw new CommandError(
      exitCodes.badArguments,
      "--stream prints in the order of keys: --order and --sort-by cannot be used with it",
    );
  }
  if (context.format === "simple" && (await printStream(context, request, printer))) {
    return;
  }
  for await (const page of readPages(context.client, request)) {
    printer.get(page);
    await context.io.flush();
  }
}

/** False where the server does not know the call; then nothing is printed. */
async function printStream(
  context: Context,
  request: Partial<RangeRequest>,
  printer: Printer,
): Promise<boolean> {
  let printed = false;
  try {
    for await (const piece of context.client.rangeStream(request)) {
      printed = true;
      printer.get(piece);
      await context.io.flush();
    }
    return true;
  } catch (error) {
    if (!printed && error instanceof ClientError && error.status === grpcStatus.unimplemented) {
      return false;
    }
    return orFail(Promise.reject(error));
  }
}
