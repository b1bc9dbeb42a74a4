// Redis' protocol as a door of the client port. On a shared address it takes connections that begin
// with an array, as every client library sends, or with the plain line of a health check. On an
// address of its own it takes everything.

import type { Socket } from "node:net";
import type { ProtocolDoor, UnreadWatch } from "../../../net/listener/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import { Connection } from "./connection.ts";
import { sessionCommands } from "../admin/commands.ts";
import { idleQuestion } from "../admin/key-use.ts";
import { RedisMember, type RedisMemberParts } from "./member.ts";
import { listenersQuestion } from "../admin/cluster/member-listeners.ts";
import { clientQuestions } from "../admin/clients/other-clients.ts";
import { answererOf } from "../admin/clients/other-members.ts";
import { pauseQuestion } from "../admin/clients/pause-commands.ts";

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

export class RedisDoor implements ProtocolDoor {
  readonly hasSilentClients = true;
  readonly #member: RedisMember;
  readonly #connections = new Set<Connection>();
  #onEmpty: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: RedisMemberParts) {
    this.#member = new RedisMember(parts, sessionCommands);
    const questions = [...clientQuestions, idleQuestion, listenersQuestion, pauseQuestion];
    parts.requests.handle.peers.answerer = answererOf(this.#member, questions);
  }

  speaks(head: Uint8Array): boolean | undefined {
    return head[0] === star || isHealthCheck(head);
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    const connection = new Connection(socket, this.#member, unread.watch(socket));
    this.#connections.add(connection);
    this.#member.samples.start();
    this.#member.outage.start();
    socket.once("close", () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) {
        this.#onEmpty?.();
      }
    });
  }

  /** Answers what is under way, and takes no further requests. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const connection of this.#connections) {
      connection.end();
    }
    this.#member.subscriptions.stop();
    this.#member.failoverNews.stop();
    this.#member.samples.stop();
    this.#member.outage.stop();
    this.#member.pause.stop();
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#onEmpty = resolve;
      });
    }
  }
}
