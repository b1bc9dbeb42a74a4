// Backups in a bucket of an S3-compatible storage, by AWS's SDK. The
// SDK is an optional dependency, so only a dynamic import may name this file.

import { createHash } from "node:crypto";
import { addAbortListener } from "node:events";
import { createReadStream, createWriteStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  paginateListObjectsV2,
  S3Client,
  S3ServiceException,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import {
  type BackupStore,
  byName,
  FailureAfterSave,
  isSnapshotName,
  type StoredBackup,
} from "./backup-store.ts";

/** By default the SDK waits for ever, and a storage that hangs would end the schedule. */
const timeouts = { connectionTimeout: 10_000, socketTimeout: 120_000 };
/** The SDK retries a request, but not an interrupted download of its body. */
const downloadAttempts = 3;

export interface S3Place {
  readonly bucket: string;
  /** Empty, or with a slash at its end. */
  readonly prefix: string;
  /** Empty for what AWS's configuration says; so is `region`. */
  readonly endpoint: string;
  readonly region: string;
}

export class S3Store implements BackupStore {
  readonly #client: S3Client;
  readonly #place: S3Place;
  readonly #stop: AbortSignal;

  constructor(place: S3Place, stop: AbortSignal) {
    const { endpoint, region } = place;
    let found: Promise<string> | undefined;
    this.#client = new S3Client({
      ...(endpoint === "" ? {} : { endpoint }),
      region: region || (() => (found ??= configuredRegion())),
      // Every S3-compatible storage supports it, and a bucket then needs no DNS name.
      forcePathStyle: true,
      requestHandler: timeouts,
    });
    this.#place = place;
    this.#stop = stop;
  }

  [Symbol.dispose](): void {
    this.#client.destroy();
  }

  list(isWanted = isSnapshotName): Promise<readonly StoredBackup[]> {
    const { bucket, prefix } = this.#place;
    return this.#attempt("list", "", async () => {
      const found: StoredBackup[] = [];
      const pages = paginateListObjectsV2(
        { client: this.#client },
        { Bucket: bucket, Prefix: prefix },
        { abortSignal: this.#stop },
      );
      for await (const { Contents = [] } of pages) {
        for (const { Key = "", Size = 0 } of Contents) {
          found.push({ name: Key.slice(prefix.length), sizeBytes: Size });
        }
      }
      return found.filter(({ name }) => isWanted(name)).sort(byName);
    });
  }

  async prepare(name: string): Promise<string> {
    return join(await mkdtemp(join(tmpdir(), "quorate-backup-")), name);
  }

  /** The object is read back, and removed only if it is proven to differ. */
  async keep(name: string, path: string): Promise<void> {
    await this.#attempt("upload", name, () => this.#upload(name, path));
    const isDamaged = await this.#attempt("read back", name, async () => {
      const sent = await digestOf(createReadStream(path));
      const stored = await this.#download(name, digestOf);
      // The damage may have happened on the way back.
      const again = stored === sent ? sent : await this.#download(name, digestOf);
      if (again !== sent && again !== stored) {
        throw new Error("two downloads differ from it, and from each other");
      }
      return again !== sent;
    }).catch((error: CommandError) => {
      throw new FailureAfterSave(`${error.message}. It is kept, and no older backup is removed`);
    });
    if (isDamaged) {
      const left = await this.remove(name).then(
        () => "",
        (error: CommandError) => `; ${error.message}`,
      );
      throw new CommandError(
        exitCodes.io,
        `${this.#url(name)} was not stored as it was sent${left}`,
      );
    }
  }

  discard(path: string): Promise<void> {
    return rm(dirname(path), { recursive: true, force: true });
  }

  fetch(name: string, path: string): Promise<void> {
    const write = (body: Readable): Promise<void> =>
      pipeline(body, createWriteStream(path, { mode: 0o600 }));
    return this.#attempt("download", name, () => this.#download(name, write));
  }

  async remove(name: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#object(name));
    await this.#attempt("remove", name, () =>
      this.#client.send(command, { abortSignal: this.#stop }),
    );
  }

  /** The SDK chooses the size of the parts by that of the file, and holds four at a time. */
  async #upload(name: string, path: string): Promise<void> {
    this.#stop.throwIfAborted();
    const file = createReadStream(path);
    const upload = new Upload({
      client: this.#client,
      params: { ...this.#object(name), Body: file },
    });
    using _listener = addAbortListener(this.#stop, () => void upload.abort());
    await upload.done().finally(() => file.destroy());
  }

  async #download<T>(name: string, consume: (body: Readable) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const command = new GetObjectCommand(this.#object(name));
      const { Body } = await this.#client.send(command, { abortSignal: this.#stop });
      try {
        return await consume(Body as Readable);
      } catch (error) {
        if (attempt === downloadAttempts) {
          throw error;
        }
      }
    }
  }

  /** Reports every error of the SDK as a failure of the storage. */
  async #attempt<T>(action: string, name: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const reason =
        error instanceof S3ServiceException
          ? `${error.name} (${error.$metadata.httpStatusCode}): ${error.message}`
          : systemText(error instanceof AggregateError ? error.errors[0] : error);
      const advice =
        (error as Error).name === "CredentialsProviderError"
          ? "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this machine a role"
          : "";
      const [firstLine] = reason.split("\n");
      const message = `could not ${action} ${this.#url(name)}: ${firstLine}${advice}`;
      throw new CommandError(exitCodes.io, message);
    }
  }

  #object(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#place.bucket, Key: this.#place.prefix + name };
  }

  #url(name: string): string {
    return `s3://${this.#place.bucket}/${this.#place.prefix}${name}`;
  }
}

/** The SDK has no default, and most S3-compatible storages expect this one. */
function configuredRegion(): Promise<string> {
  return new S3Client().config.region().catch(() => "us-east-1");
}

async function digestOf(stream: Readable): Promise<string> {
  const hash = createHash("sha256");
  for await (const bytes of stream) {
    hash.update(bytes as Uint8Array);
  }
  return hash.digest("hex");
}
