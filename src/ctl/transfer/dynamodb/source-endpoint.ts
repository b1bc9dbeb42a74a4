// DynamoDB's API at the endpoint that an import reads, by AWS's SDK. The SDK is an optional
// dependency, so only a dynamic import may name this file.

import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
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

/** An HTTP request or response inside the SDK. */
interface Message {
  body: unknown;
  readonly statusCode?: number;
}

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

  async call<Reply = Json>(operation: string, input: Json): Promise<Reply> {
    const attempt = (): Promise<unknown> =>
      this.#send(operation, input).catch((error: SdkError) => {
        throw this.#failureOf(error);
      });
    const patienceMs = (error: unknown): number =>
      this.#hasAnswered && !(error instanceof ApiError && error.status < 500) ? outageMsMax : 0;
    const reply = await withBackoff(attempt, patienceMs, this.#stop);
    this.#hasAnswered = true;
    return reply as Reply;
  }

  /**
   * The SDK finds credentials, signs, repeats and reads errors, but the JSON passes it by: its
   * decoder drops an attribute that is named `__proto__`, and members that are newer than it.
   */
  async #send(operation: string, input: Json): Promise<unknown> {
    const Command = commands[operation as keyof typeof commands] as typeof ScanCommand;
    const command = new Command({ TableName: undefined });
    let reply = "";
    command.middlewareStack.add(
      (next) => (args) => {
        (args.request as Message).body = JSON.stringify(input);
        return next(args);
      },
      { step: "build", priority: "high" },
    );
    command.middlewareStack.add(
      (next) => async (args) => {
        const result = await next(args);
        const response = result.response as Message;
        if (response.statusCode === 200) {
          reply = await text(response.body as Readable);
          response.body = Buffer.from("{}");
        }
        return result;
      },
      { step: "deserialize", priority: "low" },
    );
    await this.#client.send(command, { abortSignal: this.#stop });
    return JSON.parse(reply);
  }

  #failureOf(error: SdkError): CommandError {
    const [reason = ""] = (textOf(error) || error.name).split("\n");
    const status = error.$metadata?.httpStatusCode;
    if (status !== undefined && status !== 200) {
      return new ApiError(this.#name, status, error.name, reason);
    }
    const hint =
      error.name === "CredentialsProviderError"
        ? "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
        : undefined;
    return new CommandError(exitCodes.badConnection, `${this.#name}: ${reason}`, hint);
  }
}

/** The SDK has no default, and emulators take any. */
function configuredRegion(): Promise<string> {
  return new DynamoDBClient().config.region().catch(() => "us-east-1");
}
