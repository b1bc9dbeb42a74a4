// The state of one connection between its requests.

import type { Socket } from "node:net";
import { ConnectedClient } from "../../../admission/index.ts";
import { isLocalOrCertified, peerOf } from "../../../net/listener/index.ts";
import type { MemcachedServices } from "./services.ts";

export class Session {
  readonly services: MemcachedServices;
  readonly client: ConnectedClient;
  /** Ends the connection after the answer that is due. */
  readonly end: () => void;
  isClosed = false;

  constructor(services: MemcachedServices, socket: Socket, end: () => void) {
    const { address, certificateCommonName: certificateName } = peerOf(socket);
    const origin = { address, certificateName, isLocalOrCertified: isLocalOrCertified(socket) };
    this.services = services;
    this.client = new ConnectedClient(services.admission, origin);
    this.end = end;
  }

  /** Rejects with QuorateError. */
  async logIn(name: string, password: string): Promise<void> {
    const { admission, statistics } = this.services;
    const { address } = this.client;
    const isWanted = (): boolean => !this.isClosed;
    statistics.counts.auth_cmds++;
    try {
      this.client.login = await admission.logins.logIn({ name, password, address, isWanted });
    } catch (error) {
      statistics.counts.auth_errors++;
      throw error;
    }
  }
}
