// Puts back what a command took for a client that had gone, or had got a timeout: somebody else
// shall get it. The member does so in its own name, since the client may have lost its rights.

import { system, utf8 } from "../../base/index.ts";
import { doubleBytes, latin1 } from "../commands/arguments.ts";
import { isLeftEnd } from "../commands/lists.ts";
import type { DataAccess, DataCommand, Happened } from "../data-access.ts";
import { errorReplyOf } from "../errors.ts";
import type { DoubleReply, Reply } from "../reply.ts";
import { moveBack, undoOf } from "./returned-moves.ts";

type Scored = readonly [member: Uint8Array, score: DoubleReply];

/** `popped` are the elements, the outermost first. */
function push(
  { databaseIndex }: DataCommand,
  key: Uint8Array,
  popped: readonly Uint8Array[],
  isLeft: boolean,
): DataCommand[] {
  const name = isLeft ? "lpush" : "rpush";
  return popped.map((element) => ({ databaseIndex, name, args: [key, element] }));
}

/** Members that came back meanwhile keep their scores. */
function add(
  { databaseIndex }: DataCommand,
  key: Uint8Array,
  popped: readonly Scored[],
): DataCommand[] {
  return popped.map(([member, { value }]) => ({
    databaseIndex,
    name: "zadd",
    args: [key, utf8("NX"), doubleBytes(value), member],
  }));
}

/** One for each element that was popped: together they may be too large for a request. */
function commandsToReturn(command: DataCommand, reply: unknown): DataCommand[] {
  const { name, args } = command;
  switch (name) {
    case "blpop":
    case "brpop": {
      const [key, element] = reply as readonly [Uint8Array, Uint8Array];
      return push(command, key, [element], name === "blpop");
    }
    case "blmpop": {
      const [key, elements] = reply as readonly [Uint8Array, readonly Uint8Array[]];
      const end = args[2 + Number(latin1(args[1] as Uint8Array))];
      return push(command, key, elements, isLeftEnd(end));
    }
    case "bzpopmin":
    case "bzpopmax": {
      const [key, ...member] = reply as readonly [Uint8Array, ...Scored];
      return add(command, key, [member]);
    }
    case "bzmpop":
      return add(command, ...(reply as readonly [Uint8Array, readonly Scored[]]));
    default:
      return [];
  }
}

export class ReturnedElements {
  readonly #data: DataAccess;
  readonly #commands: DataCommand[] = [];

  constructor(data: DataAccess) {
    this.#data = data;
  }

  /** `reply` is what the command gave, no error. */
  add(command: DataCommand, reply: Reply): void {
    const undo = undoOf(command, reply);
    if (undo === undefined) {
      this.#addPop(command, reply);
    } else {
      moveBack(this.#data, command.databaseIndex, undo).catch(errorReplyOf);
    }
  }

  /** Of clients that have got a timeout. What was moved stays: they may have found it already. */
  addLate({ taken = [] }: Happened): void {
    for (const { member, command, reply } of taken) {
      if (member === this.#data.memberStart) {
        this.#addPop(command, reply);
      }
    }
  }

  #addPop(command: DataCommand, reply: Reply): void {
    for (const returning of commandsToReturn(command, reply)) {
      if (this.#commands.push({ ...returning, isReturn: true }) === 1) {
        // Not repeated after an error: an element may not be there twice.
        queueMicrotask(() => void this.#send().catch(errorReplyOf));
      }
    }
  }

  /** The last one first, which restores the order of a list. */
  async #send(): Promise<void> {
    await this.#data.run(system, this.#commands.splice(0).reverse());
  }
}
