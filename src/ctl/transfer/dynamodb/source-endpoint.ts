// DynamoDB's API at the endpoint that an import reads, by AWS's SDK. The SDK is an optional
// dependency, so only a dynamic import may name this file.

import {
  DescribeTableCommand,
  DescribeTimeToLiveCommand,
  DynamoDBClient,
  ListTagsOfResourceCommand,
  ScanCommand,
} from "@aws-sdk/client-dynamodb";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import { ApiError, type Json, type TableApi, withBackoff } from "./api.ts";

/** By default the SDK waits for ever. */
const timeouts = { connectionTimeout: 10_000, socketTimeout: 120_000 };
/** For how long a scan that has begun waits for a source that fails. */
const outageMsMax = 60_000;

/** Nothing else is ever sent to a source. */
const commands = {
  DescribeTable: DescribeTableCommand,
  DescribeTimeToLive: DescribeTimeToLiveCommand,
  ListTagsOfResource: ListTagsOfResourceCommand,
  Scan: ScanCommand,
} as const;

type SdkError = Error & { readonly $metadata?: { readonly httpStatusCode?: number } };

export class SourceEndpoint implements TableApi, Disposable {
  readonly #client: DynamoDBClient;
  readonly #name: string;
  readonly #closing = new AbortController();
  readonly #stop: AbortSignal;
  #hasAnswered = false;

  constructor(url: URL, interruption: AbortSignal) {
    let found: Promise<string> | undefined;
    this.#name = url.origin;
    this.#stop = AbortSignal.any([interruption, this.#closing.signal]);
    this.#client = new DynamoDBClient({
      endpoint: url.href,
      region:
        /(?:^|\.)dynamodb(?:-fips)?\.([a-z]+(?:-[a-z]+)+-\d+)\./.exec(url.hostname)?.[1] ??
        (() => (found ??= configuredRegion())),
      requestHandler: timeouts,
    });
  }

  /** Ends the calls that are under way. */
  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#client.destroy();
  }

  /** Input and reply are as on the wire, with binary values in base64. */
  async call<Reply = Json>(operation: string, input: Json): Promise<Reply> {
    const command = commands[operation as keyof typeof commands] as typeof ScanCommand;
    const attempt = async (): Promise<unknown> => {
      try {
        const given = JSON.parse(JSON.stringify(input), fromBase64) as never;
        return await this.#client.send(new command(given), { abortSignal: this.#stop });
      } catch (error) {
        throw this.#failureOf(error as SdkError);
      }
    };
    const patienceMs = (error: unknown): number =>
      this.#hasAnswered && !(error instanceof ApiError && error.status < 500) ? outageMsMax : 0;
    const reply = await withBackoff(attempt, patienceMs, this.#stop);
    this.#hasAnswered = true;
    return JSON.parse(JSON.stringify(reply, toBase64)) as Reply;
  }

  #failureOf(error: SdkError): CommandError {
    const [text = ""] = (textOf(error) || error.name).split("\n");
    const status = error.$metadata?.httpStatusCode;
    if (status !== undefined && status !== 200) {
      return new ApiError(this.#name, status, error.name, text);
    }
    const hint =
      error.name === "CredentialsProviderError"
        ? "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
        : undefined;
    return new CommandError(exitCodes.badConnection, `${this.#name}: ${text}`, hint);
  }
}

/** The SDK has no default, and emulators take any. */
function configuredRegion(): Promise<string> {
  return new DynamoDBClient().config.region().catch(() => "us-east-1");
}

/** By the holder's own value, since a Buffer has turned itself into JSON by now. */
function toBase64(this: Json, name: string, value: unknown): unknown {
  const own = this[name];
  return own instanceof Uint8Array ? Buffer.from(own).toString("base64") : value;
}

/** The only values in a request are those of a key. */
function fromBase64(name: string, value: unknown): unknown {
  return name === "B" && typeof value === "string" ? Buffer.from(value, "base64") : value;
}
