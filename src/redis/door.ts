// Redis' protocol as a door of the client port. On a shared address it takes connections that begin
// with an array, as every client library sends; on an address of its own everything, so that lines
// typed by hand work too.

import type { Socket } from "node:net";
import type { ProtocolDoor, UnreadWatch } from "../port/index.ts";
import { Connection } from "./connection.ts";
import { sessionCommands } from "./session/commands.ts";
import { idleQuestion } from "./session/key-use.ts";
import { RedisMember, type RedisMemberParts } from "./session/member.ts";
import { clientQuestions } from "./session/other-clients.ts";
import { answererOf } from "./session/other-members.ts";

const star = 0x2a;

export class RedisDoor implements ProtocolDoor {
  readonly hasSilentClients = true;
  readonly #member: RedisMember;
  readonly #connections = new Set<Connection>();
  #onEmpty: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: RedisMemberParts) {
    this.#member = new RedisMember(parts, sessionCommands);
    const questions = [...clientQuestions, idleQuestion];
    parts.requests.handle.data.peers.answerer = answererOf(this.#member, questions);
  }

  speaks([first]: Uint8Array): boolean {
    return first === star;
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
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#onEmpty = resolve;
      });
    }
  }
}
