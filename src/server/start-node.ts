// `quorate/server`: runs a node of Quorate inside a program.
//
//   import { startNode } from "quorate/server";
//   await using node = await startNode({ dataDir: "data" });
//   console.log(node.clientUrl);
//
// This is a complete server: clients of any kind can connect to its URLs. It never ends the
// process, handles no signals and reads no environment variables. If its disk fails or it is
// removed from its cluster, it stops by itself, and `failed` resolves with the reason.

import { resolve } from "node:path";
import { type Logger, silentLogger } from "../base/index.ts";
import type { NodeStatus } from "../node/handle.ts";
import { type MemberServer, startServer } from "./member-server.ts";
import { configOf, inEmbeddersWords, type NodeOptions } from "./node-options.ts";

export { ConfigError } from "../base/index.ts";
export type { ClusterOptions, NodeOptions, TlsFiles } from "./node-options.ts";
export type { Logger, NodeStatus };

/** A node that serves clients. `await using` closes it. */
export class EmbeddedNode implements AsyncDisposable {
  readonly #server: MemberServer;
  readonly name: string;

  /** Made by `startNode`. */
  constructor(name: string, server: MemberServer) {
    this.name = name;
    this.#server = server;
  }

  /** The first of `clientUrls`. */
  get clientUrl(): string {
    return this.clientUrls[0] ?? "";
  }

  /** The URLs for clients, with the real port numbers; sorted. */
  get clientUrls(): readonly string[] {
    return this.#server.clientUrls;
  }

  /** The URLs of the option `dynamoDbUrls`, with the real port numbers. */
  get dynamoDbUrls(): readonly string[] {
    return this.#server.dynamoDbUrls;
  }

  /** The URLs for other members. */
  get peerUrls(): readonly string[] {
    return this.#server.peerUrls;
  }

  /**
   * Resolves when the node has stopped by itself, because its disk failed or has damaged data, or
   * because it was removed from the cluster. Never rejects. The node must still be closed.
   */
  get failed(): Promise<Error> {
    return this.#server.failed;
  }

  /** The current leader, term, revision and sizes, without a round trip. */
  status(): NodeStatus {
    return this.#server.status();
  }

  /**
   * Hands leadership over, lets running calls end (at most 2 s) and writes everything to disk.
   * Idempotent.
   */
  close(): Promise<void> {
    return this.#server.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/**
 * Starts a node and resolves when it accepts clients. In a cluster this needs a quorum of members.
 * Rejects with ConfigError for invalid options, StorageError or CorruptionError for the disk,
 * ListenError for an address, or the signal's reason.
 */
export async function startNode(options: NodeOptions): Promise<EmbeddedNode> {
  const given = configOf(options);
  // The program may change its working directory.
  const config = { ...given, dataDir: given.dataDir && resolve(given.dataDir) };
  try {
    const { logger = silentLogger, signal } = options;
    const server = await startServer(config, logger, { signal });
    return new EmbeddedNode(config.name, server);
  } catch (error) {
    throw inEmbeddersWords(error);
  }
}
