// A member's front end without sockets: routes a path as the transport does, and calls its handler
// through the API's interceptor.

import { MetricsRegistry, emptyBytes, silentLogger } from "../../src/base/index.ts";
import type { Clock, Rng } from "../../src/base/index.ts";
import { createApi } from "../../src/protocols/etcd/index.ts";
import type { CallContext } from "../../src/net/http2/index.ts";
import { Admission } from "../../src/admission/index.ts";
import { Router } from "../../src/net/http2/request-head.ts";
import type { Target } from "../../src/net/http2/request-head.ts";
import type { NodeHandle } from "../../src/node/handle.ts";

export class FrontEnd {
  readonly #router = new Router();

  constructor(handle: NodeHandle, clock: Clock, rng: Rng) {
    const logger = silentLogger;
    const admission = new Admission({
      registry: new MetricsRegistry(),
      handle,
      clock,
      logger,
      requestBytesMax: 1024 * 1024,
    });
    const api = createApi({
      admission,
      clock,
      rng,
      logger,
      metrics: new MetricsRegistry(),
      etcdVersion: "3.6.7",
      storageVersion: "3.6.0",
      txnOpsMax: 128,
      electionTimeoutMs: 1000,
    });
    for (const service of api.services) {
      this.#router.register(service);
    }
  }

  resolve(path: string): Target {
    return this.#router.resolve(path);
  }

  /** An empty request without token or certificate; undefined when it was served. */
  async refusalOfNobody(path: string): Promise<unknown> {
    const target = this.resolve(path);
    if (target.kind !== "unary") {
      throw new Error(`${path} is not a unary method`);
    }
    try {
      await target.handle(emptyBytes, strangersCall(path));
      return undefined;
    } catch (error) {
      return error;
    }
  }
}

function strangersCall(path: string): CallContext {
  return {
    path,
    peer: { address: "10.0.0.1:1", certificateCommonName: undefined },
    deadlineMs: undefined,
    cancelled: false,
    metadata: () => undefined,
    onCancel: () => {},
  };
}
