// Finds the definition of a command: a kind from the table in commands.ts, or a registered
// operation.

import { assert } from "../../base/index.ts";
import { commandFieldOf, encodeRawCommand, OperationCall, setTaken } from "../../wire/index.ts";
import type { CommandEnvelope, RawCommand } from "../../wire/index.ts";
import type { CommandKind } from "./command.ts";
import { commands } from "./commands.ts";
import { recordsMaxOf, transactInParts, tryOnData } from "./data-operation.ts";
import type { CommandDefinition } from "./definition.ts";
import { checkLevelIsKnown } from "./feature-level.ts";
import type { Operation } from "./operation.ts";
import { tryOut } from "./dry-run/recording-transaction.ts";
import { UnknownCommandError } from "./unknown-command.ts";

/** The field of quoratepb.Command that holds the calls of registered operations. */
const operationField = 30;

export class CommandTable {
  /** By field of quoratepb.Command. */
  readonly #definitions: (CommandDefinition<unknown> | undefined)[] = [];
  /** By number. */
  readonly #operations = new Map<number, CommandDefinition<unknown>>();

  constructor(operations: readonly Operation[]) {
    for (const definition of Object.values(commands) as CommandDefinition<unknown>[]) {
      this.#definitions[definition.field] = definition;
    }
    for (const operation of operations) {
      const { number } = operation;
      assert(number > 0 && !this.#operations.has(number), `operation ${number} is taken`);
      this.#operations.set(number, definitionOf(operation));
    }
  }

  /** Throws UnknownCommandError for a kind, or the number of an operation, not known here. */
  definitionOf({ field, body }: RawCommand): CommandDefinition<unknown> {
    const definition = this.#definitions[field];
    if (definition !== undefined) {
      if (field === commands.featureLevel.field) {
        checkLevelIsKnown(body);
      }
      return definition;
    }
    if (field !== operationField) {
      throw new UnknownCommandError(`command: unknown field ${field}`);
    }
    const { number } = OperationCall.decode(body);
    const operation = this.#operations.get(number);
    if (operation === undefined) {
      throw new UnknownCommandError(`command: unknown operation ${number}`);
    }
    return operation;
  }
}

/** Makes an operation a command like those of the table. Watchers do not get its commits. */
function definitionOf(operation: Operation): CommandDefinition<unknown> {
  return {
    field: operationField,
    name: operation.name,
    message: {
      decode: (body) => operation.request.decode(OperationCall.decode(body).request),
    },
    stoppedBy: (alarm, request) => operation.stoppedBy(alarm, request),
    authorize: (caller, request) => operation.authorize(caller, request),
    isOnData: true,
    touch: ({ data }, request, part) => tryOut(() => tryOnData(operation, data, request, part)),
    execute({ data, features, bumps }, request, sink, position) {
      const { part = 0, clockAgeMs, user, permissions } = position;
      const context = {
        featureLevel: features.value,
        clockAgeMs,
        casOffset: bumps.casOffset,
        user,
        permissions,
      };
      const { value, next } = transactInParts(
        data,
        recordsMaxOf(operation, features.value),
        (transaction, parts) => operation.execute(transaction, request, parts, context),
        (failure) => operation.failed(request, failure, part),
        sink,
        part,
      );
      return { kind: "operation", revision: data.revision, value, next, clockAgeMs };
    },
  };
}

/** Whether a command is the call of a registered operation. */
export function isOperation(data: Uint8Array): boolean {
  return commandFieldOf(data) === operationField;
}

/** Whether a command is one on the settings of the data store, which also probes the log. */
export function isDataSettings(data: Uint8Array): boolean {
  return commandFieldOf(data) === commands.dataSettings.field;
}

/** The request of a registered operation, as a command of the kind `operation` carries it. */
export function encodeOperation<Request>(
  { number, request: format }: Operation<Request>,
  request: Request,
): Uint8Array {
  return OperationCall.encode({ number, request: format.encode(request) });
}

/** The clock of the data store is never older for a command, milliseconds. */
export const clockAgeMsMax = 126;

/**
 * Tells in a command how much later it is than the clock of the data store, when the leader takes
 * it. Only an operation has a place for that.
 */
export function setClockAge(data: Uint8Array, clockAgeMs: number): void {
  setTaken(data, clockAgeMs + 1);
}

/** A command for the log; `body` is the encoded request message of `kind`. */
export function encodeCommand(
  kind: CommandKind,
  body: Uint8Array,
  envelope: CommandEnvelope,
): Uint8Array {
  if (kind !== "operation") {
    return encodeRawCommand(commands[kind].field, body, envelope);
  }
  const { origin, sequence, user, authRevision, lastTerm, unixSeconds } = envelope;
  // Unless the leader changes it: then keys expire late, but not early.
  const taken = clockAgeMsMax + 1;
  const timed = { origin, sequence, user, authRevision, lastTerm, taken, unixSeconds };
  return encodeRawCommand(operationField, body, timed satisfies Required<CommandEnvelope>);
}
