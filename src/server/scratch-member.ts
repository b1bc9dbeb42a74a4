// Runs a restored member for quoratectl to read from. It has no users, so it listens only on unix
// sockets in a directory that nobody else may open.

import { join } from "node:path";
import { silentLogger } from "../base/index.ts";
import { startServer } from "./member-server.ts";
import { configOf } from "./node-options.ts";
import { parseUrls } from "./urls.ts";

export interface ScratchMember extends AsyncDisposable {
  readonly endpoint: string;
}

export async function startScratchMember(
  dataDir: string,
  socketDirectory: string,
): Promise<ScratchMember> {
  const urlOf = (name: string): string => `unix://${join(socketDirectory, name)}`;
  const config = {
    ...configOf({ dataDir, quotaBytes: Number.POSITIVE_INFINITY }),
    listenClientUrls: parseUrls(urlOf("client")),
    listenPeerUrls: parseUrls(urlOf("peer")),
  };
  const server = await startServer(config, silentLogger);
  return { endpoint: urlOf("client"), [Symbol.asyncDispose]: () => server.stop() };
}
