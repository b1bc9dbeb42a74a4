// Starts the server for the command: discovers members through DNS or a discovery service, and
// notifies systemd.

import type { Logger } from "../base/index.ts";
import type { InitialMember } from "../server/index.ts";
import { busyPoll, startServer } from "../server/index.ts";
import type { ServerConfig } from "./config/config.ts";
import { optimiseEarly } from "./early-optimisation.ts";
import type { Serve } from "./lifecycle.ts";
import { joinByDiscovery } from "./service-discovery.ts";
import { notifyReady } from "./service-notify.ts";
import { discoverMembers, systemSrvResolver } from "./srv-discovery.ts";

/** Opens the member, listens, and resolves once it serves clients. */
export const serve: Serve = async (config, logger, signal) => {
  const findMembers = finderOf(config, logger);
  const server = await startServer(config, logger, { findMembers, signal });
  optimiseEarly();
  busyPoll.isEnabled = true;
  notifyReady(logger);
  return server;
};

/** Only asked on a first start: afterwards the data names the members. */
function finderOf(
  config: ServerConfig,
  logger: Logger,
): (() => Promise<readonly InitialMember[]>) | undefined {
  const { discoveryService, discoverySrv, name, advertisePeerUrls: peerUrls } = config;
  if (discoveryService !== undefined) {
    return () => joinByDiscovery(discoveryService, { name, peerUrls }, logger);
  }
  return discoverySrv && (() => discoverMembers(discoverySrv, name, peerUrls, systemSrvResolver));
}
