// A member in memory, and DynamoDB clients for it: a raw one that sends any JSON, and the SDK's.

import { DynamoDBClient } from "@aws-sdk/client-dynamodb";
import { afterAll, beforeAll } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/index.ts";
import type { ServerConfig } from "../../../src/server/config.ts";
import { type MemberServer, startServer } from "../../../src/server/member-server.ts";
import { configOf } from "../../../src/server/node-options.ts";
import { dynamoDbConfigOf } from "../../../src/testing/dynamodb.ts";

process.env["AWS_EC2_METADATA_DISABLED"] = "true";

const streamOperations = ["ListStreams", "DescribeStream", "GetShardIterator", "GetRecords"];

/** Parses, which is all that a member without users asks of it. */
export const anyAuthorization: string =
  "AWS4-HMAC-SHA256 Credential=dummy/20270101/us-east-1/dynamodb/aws4_request, " +
  "SignedHeaders=host;x-amz-date, Signature=0";

export type Json = Record<string, unknown>;

/** The body of an error, with AWS's name for it as `type`. */
export type Refusal = Json & { readonly type: string; readonly message: string };

export class RawDynamoDb {
  readonly url: string;

  constructor(url: string) {
    this.url = url;
  }

  /** Text and bytes are sent as they are. */
  send(
    operation: string,
    input: object | string = {},
    headers: Record<string, string> = {},
  ): Promise<Response> {
    const service = streamOperations.includes(operation) ? "DynamoDBStreams" : "DynamoDB";
    const isReady = typeof input === "string" || input instanceof Uint8Array;
    return fetch(this.url, {
      method: "POST",
      headers: {
        "content-type": "application/x-amz-json-1.0",
        "x-amz-target": `${service}_20120810.${operation}`,
        "x-amz-date": "20270101T000000Z",
        authorization: anyAuthorization,
        ...headers,
      },
      body: isReady ? (input as string) : JSON.stringify(input),
    });
  }

  /** The reply. Rejects with an Error like "ValidationException: ..." for any other status. */
  async call<Reply = Json>(operation: string, input: object | string = {}): Promise<Reply> {
    const response = await this.send(operation, input);
    if (!response.ok) {
      const { type, message } = await refusalOf(response);
      throw new Error(`${type}: ${message}`);
    }
    return (await response.json()) as Reply;
  }

  /** The error. Rejects if the request succeeds. */
  async refusal(operation: string, input: object | string = {}): Promise<Refusal> {
    return refusalOf(await this.send(operation, input));
  }
}

export async function refusalOf(response: Response): Promise<Refusal> {
  if (response.ok) {
    throw new Error(`the request was not refused: ${await response.text()}`);
  }
  const { __type: type, message, Message, ...extra } = (await response.json()) as Json;
  const text = (message ?? Message ?? "") as string;
  return { type: (type as string).replace(/.*#/, ""), message: text, ...extra };
}

export class DynamoDbMember extends RawDynamoDb implements AsyncDisposable {
  readonly server: MemberServer;
  readonly client: DynamoDBClient;

  constructor(server: MemberServer) {
    super(server.clientUrls[0] ?? "");
    this.server = server;
    this.client = new DynamoDBClient(dynamoDbConfigOf(this.url));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.destroy();
    await this.server.stop();
  }
}

/** `await using` ends it. */
export async function startDynamoDb(
  config: Partial<ServerConfig> = {},
  logger: Logger = silentLogger,
): Promise<DynamoDbMember> {
  const server = await startServer({ ...configOf({ memory: true }), ...config }, logger);
  return new DynamoDbMember(server);
}

/** One member for all tests of a file: `const member = sharedDynamoDb()`, then `member().call`. */
export function sharedDynamoDb(config: Partial<ServerConfig> = {}): () => DynamoDbMember {
  let member: DynamoDbMember;
  beforeAll(async () => {
    member = await startDynamoDb(config);
  });
  afterAll(() => member[Symbol.asyncDispose]());
  return () => member;
}
