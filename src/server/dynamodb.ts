// Creates the front end for DynamoDB clients.

import type { Admission } from "../admission/index.ts";
import type { MetricsRegistry } from "../base/index.ts";
import {
  DynamoDbExecutor,
  DynamoDbService,
  registerTableMetrics,
} from "../protocols/dynamodb/index.ts";
import type { ServerConfig } from "./config.ts";
import type { HttpOptions } from "./http/routes.ts";

/** Undefined when no address serves them. The member keeps and counts tables even then. */
export function dynamoDbOptions(
  { dynamoDbOnClientUrls: isShared, listenDynamoDbUrls }: ServerConfig,
  admission: Admission,
  registry: MetricsRegistry,
): HttpOptions["dynamoDb"] {
  const { handle, clock, memory } = admission;
  registerTableMetrics(registry, handle);
  if (!isShared && listenDynamoDbUrls.length === 0) {
    return undefined;
  }
  const executor = new DynamoDbExecutor(handle, clock, memory.largeReplies);
  return { service: new DynamoDbService(executor, admission, registry), isShared };
}
