// The Redis front end: accepts connections from the listener, and closes them on shutdown.
//
// On a shared address it takes connections that begin with an array, as every client library sends,
// or with the inline command of a health check. On an address of its own it takes all.

import type { Socket } from "node:net";
import { QuorateError } from "../../base/index.ts";
import {
  type FrontEnd,
  OpenConnections,
  type PipelineFlowControl,
  type UnreadWatch,
} from "../../net/listener/index.ts";
import { clientQuestions } from "./admin/clients/other-clients.ts";
import { failoverQuestion } from "./admin/cluster/sentinel-commands.ts";
import { answererOf } from "./admin/clients/other-members.ts";
import { pauseQuestion } from "./admin/clients/pause-commands.ts";
import { listenersQuestion } from "./admin/cluster/member-listeners.ts";
import type { Context } from "./admin/command.ts";
import { idleQuestion } from "./admin/key-use.ts";
import type { Services } from "./admin/services.ts";
import { latin1 } from "./commands/arguments/arguments.ts";
import { Connection } from "./connection/connection.ts";
import { createServices, type RedisOptions } from "./create-services.ts";
import { RequestClient } from "./inspection/request-client.ts";
import type { CommandReplies, CommandRequest, RequestOrigin } from "./inspection/shapes.ts";

const star = 0x2a;

/** How health checks begin, in any case. None is a command of Memcached but its `quit`. */
const checkCommands = ["PING", "AUTH", "INFO", "ROLE", "QUIT"];
const checkLineBytesMax = 4_096;

/** Undefined while more bytes are needed to tell. */
function isHealthCheck(head: Uint8Array): boolean | undefined {
  const start = latin1(head.subarray(0, 5)).replace(/[\r\n]/, " ");
  const isCheck = checkCommands.some((name) => `${name} `.startsWith(start.toUpperCase()));
  if (!isCheck || start.startsWith("q")) {
    return false;
  }
  const end = head.subarray(0, checkLineBytesMax).indexOf(0x0a);
  if (end < 0) {
    return head.length < checkLineBytesMax ? undefined : false;
  }
  // A page may choose any method for a request to its own origin.
  return !/ HTTP\/\d\.\d\r?$/.test(latin1(head.subarray(0, end)));
}

export class RedisFrontEnd implements FrontEnd {
  readonly hasSilentClients = true;
  readonly #services: Context;
  readonly #flow: PipelineFlowControl;
  readonly #connections = new OpenConnections();
  #closing: Promise<void> | undefined;

  constructor(options: RedisOptions) {
    const services = createServices(options);
    this.#services = services;
    this.#flow = options.admission.memory.flowControlFor("Redis");
    const questions = [
      ...clientQuestions,
      idleQuestion,
      listenersQuestion,
      pauseQuestion,
      failoverQuestion,
    ];
    services.node.peers.answerer = answererOf<Services>(services, questions);
  }

  speaks(head: Uint8Array): boolean | undefined {
    return head[0] === star || isHealthCheck(head);
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    const connection = new Connection(socket, unread.watch(socket), this.#services, this.#flow);
    this.#connections.add(socket, connection);
    this.#services.samples.start();
    this.#services.outage.start();
  }

  /** For the dashboard, whose requests come over HTTP. */
  async run(origin: RequestOrigin, request: CommandRequest): Promise<CommandReplies> {
    if (this.#closing !== undefined) {
      throw new QuorateError("stopped");
    }
    this.#services.outage.start();
    return new RequestClient(this.#services, origin).run(request);
  }

  /** Answers the pending requests, and takes no further ones. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #close(): Promise<void> {
    const allClosed = this.#connections.endAll();
    this.#services.subscriptions.stop();
    this.#services.failovers.stop();
    this.#services.samples.stop();
    this.#services.outage.stop();
    this.#services.executor.pause.stop();
    return allClosed;
  }
}
