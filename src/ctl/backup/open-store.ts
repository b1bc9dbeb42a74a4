// Opens the backup store that a command line names.

import { type Arguments, type Context, textFlag } from "../command-line/context.ts";
import { CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import { valueFlag, type VerbFlag } from "../command-line/verb.ts";
import type { BackupStore } from "./backup-store.ts";
import { DirectoryStore } from "./directory-store.ts";

/** Creates a store without sending any request. */
export type OpenStore = (stop?: AbortSignal) => BackupStore;

/** Throws for errors that no retry can fix: a bad argument, or a missing package. */
export async function storeAt(
  context: Context,
  argv: Arguments,
  place: string,
): Promise<OpenStore> {
  if (!/^\w+:\/\//.test(place)) {
    return () => new DirectoryStore(place);
  }
  if (!place.startsWith("s3://")) {
    throw new CommandError(
      exitCodes.badArguments,
      `${place} is no place for backups: give a directory, or s3://bucket/prefix`,
    );
  }
  const [, bucket, folder = ""] = /^s3:\/\/([^/]+)(?:\/(.*?))?\/*$/.exec(place) ?? [];
  if (bucket === undefined) {
    throw new CommandError(exitCodes.badArguments, `${place} names no bucket`);
  }
  const s3Place = {
    bucket,
    prefix: folder === "" ? "" : `${folder}/`,
    endpoint: endpointOf(context, argv),
    region: textFlag(argv, "s3-region"),
  };
  const { S3Store } = await import("./s3-store.ts").catch((error: NodeJS.ErrnoException) => {
    const packages = "@aws-sdk/client-s3 @aws-sdk/lib-storage";
    throw error.code === "ERR_MODULE_NOT_FOUND"
      ? new CommandError(
          exitCodes.error,
          "backups to S3 need AWS's SDK, which is not installed",
          `npm install ${packages}, beside quorate`,
        )
      : error;
  });
  return (stop = new AbortController().signal) => new S3Store(s3Place, stop);
}

function endpointOf({ environment }: Context, argv: Arguments): string {
  const given =
    textFlag(argv, "s3-endpoint") ||
    environment["AWS_ENDPOINT_URL_S3"] ||
    environment["AWS_ENDPOINT_URL"] ||
    "";
  const url = given === "" || given.includes("://") ? given : `https://${given}`;
  if (url !== "" && !/^https?:$/.test(URL.parse(url)?.protocol ?? "")) {
    throw new CommandError(exitCodes.badArguments, `the S3 endpoint ${given} is no HTTP(S) URL`);
  }
  return url;
}

export const storageFlags: readonly VerbFlag[] = [
  valueFlag("s3-endpoint", "URL of a storage other than AWS' [AWS_ENDPOINT_URL]"),
  valueFlag("s3-region", "Region of the bucket [AWS_REGION, the profile's, or us-east-1]"),
];

/** Turns I/O errors into one-line CommandErrors. A TypeError is a bug. */
export async function withPlainErrors<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CommandError || !(error instanceof Error) || error instanceof TypeError) {
      throw error;
    }
    throw new CommandError(exitCodes.io, systemText(error), undefined, { cause: error });
  }
}
