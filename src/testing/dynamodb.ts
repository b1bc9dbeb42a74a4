// The configuration with which AWS's SDK for JavaScript talks to a member, and to nothing else.

/** For the constructors of `DynamoDBClient` and `DynamoDBStreamsClient`. */
export interface DynamoDbConfig {
  readonly endpoint: string;
  readonly region: string;
  /** Any will do without users. With these the SDK does not look for real ones. */
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
}

export function dynamoDbConfigOf(endpoint: string): DynamoDbConfig {
  return {
    endpoint,
    region: "us-east-1",
    credentials: { accessKeyId: "test", secretAccessKey: "test" },
  };
}
