// A member that cannot read its disk ends by itself. Whoever asked it is told so, and no error is
// left for the process, which may be that of an embedder.

import { expect, it } from "vitest";
import { CorruptionError, StorageError } from "../../src/base/index.ts";
import { rpcErrorFrom } from "../../src/net/http2/grpc/handler-error.ts";
import { refusalOf } from "../../src/protocols/memcached/refusals.ts";
import { errorReplyOf } from "../../src/protocols/redis/errors.ts";

it.each([new StorageError("EIO"), new CorruptionError("a checksum")])("%s", async (error) => {
  const thrown: unknown[] = [];
  const note = (each: unknown): number => thrown.push(each);
  process.on("uncaughtException", note);
  try {
    expect(rpcErrorFrom(error).message).toBe("etcdserver: server stopped");
    expect(errorReplyOf(error).message).toBe("ERR server stopped");
    expect(refusalOf(error).text).toBe("SERVER_ERROR server stopped");
    await new Promise((resolve) => setImmediate(resolve));
    expect(thrown).toEqual([]);
  } finally {
    process.off("uncaughtException", note);
  }
});
