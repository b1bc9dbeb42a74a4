// The commands of the binary protocol, by their opcodes. Most exist twice: the quiet form of a read
// hides misses, that of a write hides success.

import {
  emptyBytes,
  fromUtf8,
  QuorateError,
  readU32,
  utf8,
  writeU32,
} from "../../../base/index.ts";
import type { Output } from "../../../net/listener/index.ts";
import type { Cas } from "../../../state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction as action } from "../../../wire/index.ts";
import { largeCasOf, safeCasOf } from "../commands/cas.ts";
import type { ClientCommand } from "../commands/outdated.ts";
import { type Answer, type Ending, Item, Refusal } from "../commands/result.ts";
import { refusalOfLogin, statuses } from "../refusals.ts";
import { type Fields, statistics } from "../session/statistics-report.ts";
import { version } from "../session/version.ts";
import { type Repeated, writeAnswer, writeError, writeRefusal } from "./binary-answer.ts";
import { answerOnly, refusableAction, type Request, Action } from "./request.ts";
import { textOf } from "./words.ts";

export interface BinaryRequest extends Repeated {
  /** 0 for none. */
  readonly cas: Cas;
  readonly extras: Buffer;
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface BinaryCommand {
  /** Lengths that are allowed. */
  readonly extrasBytes: readonly number[];
  /** Undefined where both are right. */
  readonly hasKey: boolean | undefined;
  readonly hasValue: boolean;
  readonly parse: (request: BinaryRequest) => Request | Action;
}

/** Expiry of an INCREMENT that must not make its key. */
const neverCreated = 0xffff_ffff;

const statusOf: Readonly<Record<Ending, number>> = {
  done: statuses.success,
  notFound: statuses.notFound,
  notStored: statuses.notStored,
  exists: statuses.exists,
  notNumeric: statuses.notNumeric,
};

/** Seconds are signed where they are written as text, so the same is read here. */
function expiryAt(extras: Buffer, at: number): number {
  return extras.readInt32BE(at);
}

/** One command; `write` tells of its item. */
function request(
  command: MemcachedCommand,
  write: (output: Output, item: Item) => void,
  refuse: (output: Output, ending: Ending) => void,
  repeated: Repeated,
): Request {
  return {
    commands: [command],
    answer(output, answers, from) {
      const answer = answers[from] as Answer;
      if (answer instanceof Refusal) {
        writeRefusal(output, repeated, answer);
      } else if (answer instanceof Item) {
        write(output, answer);
      } else {
        refuse(output, answer);
      }
    },
  };
}

interface Reading {
  readonly isQuiet?: boolean;
  readonly touches?: boolean;
  readonly tellsKey?: boolean;
  readonly tellsValue?: boolean;
}

function read({
  isQuiet = false,
  touches = false,
  tellsKey = false,
  tellsValue = true,
}: Reading): BinaryCommand {
  return {
    extrasBytes: [touches ? 4 : 0],
    hasKey: true,
    hasValue: false,
    parse(asked) {
      const key = tellsKey ? asked.key : emptyBytes;
      return request(
        MemcachedCommand.create({
          action: action.GET,
          key: asked.key,
          returnsCas: true,
          changesExpiry: touches,
          expirySeconds: touches ? expiryAt(asked.extras, 0) : 0,
        }),
        (output, { flags, value, cas }) => {
          const extras = new Uint8Array(4);
          writeU32(extras, 0, flags);
          const told = tellsValue ? value : emptyBytes;
          writeAnswer(output, asked, statuses.success, { extras, key, value: told, cas });
        },
        (output, ending) => {
          if (isQuiet) {
            return;
          }
          if (tellsKey) {
            writeAnswer(output, asked, statusOf[ending], { key });
          } else {
            writeError(output, asked, statusOf[ending]);
          }
        },
        asked,
      );
    },
  };
}

/** A write that answers with the new cas; `missing` is the status of one that stores nothing. */
function write(
  command: MemcachedCommand,
  asked: BinaryRequest,
  isQuiet: boolean,
  missing: number = statuses.notStored,
): Request {
  return request(
    command,
    (output, { cas }) => {
      if (!isQuiet) {
        writeAnswer(output, asked, statuses.success, { cas });
      }
    },
    (output, ending) => {
      if (ending !== "done") {
        writeError(output, asked, ending === "notStored" ? missing : statusOf[ending]);
      } else if (!isQuiet) {
        writeAnswer(output, asked, statuses.success, {});
      }
    },
    asked,
  );
}

function store(storing: number, missing: number, isQuiet: boolean): BinaryCommand {
  return {
    extrasBytes: [8],
    hasKey: true,
    hasValue: true,
    parse(asked) {
      const { key, value, extras, cas } = asked;
      const command = MemcachedCommand.create({
        // With a cas all of them replace what has it.
        action: cas === 0 ? storing : action.SET,
        key,
        value,
        flags: readU32(extras, 0),
        expirySeconds: expiryAt(extras, 4),
        cas: safeCasOf(cas),
        largeCas: largeCasOf(cas),
        comparesCas: cas !== 0,
        returnsCas: !isQuiet,
      });
      const outdates = storing === action.SET && cas !== 0;
      const sent: ClientCommand = outdates ? { ...command, outdates } : command;
      return write(sent, asked, isQuiet, missing);
    },
  };
}

function extend(extending: number, isQuiet: boolean): BinaryCommand {
  return {
    extrasBytes: [0],
    hasKey: true,
    hasValue: true,
    parse(asked) {
      const { key, value, cas } = asked;
      const command = MemcachedCommand.create({
        action: extending,
        key,
        value,
        cas: safeCasOf(cas),
        largeCas: largeCasOf(cas),
        comparesCas: cas !== 0,
        returnsCas: !isQuiet,
      });
      return write(command, asked, isQuiet);
    },
  };
}

function remove(isQuiet: boolean): BinaryCommand {
  return {
    extrasBytes: [0],
    hasKey: true,
    hasValue: false,
    parse(asked) {
      const { key, cas } = asked;
      const command = MemcachedCommand.create({
        action: action.DELETE,
        key,
        cas: safeCasOf(cas),
        largeCas: largeCasOf(cas),
        comparesCas: cas !== 0,
      });
      return write(command, asked, isQuiet);
    },
  };
}

function count(counting: number, isQuiet: boolean): BinaryCommand {
  return {
    extrasBytes: [20],
    hasKey: true,
    hasValue: false,
    parse(asked) {
      const { key, cas, extras } = asked;
      const command = MemcachedCommand.create({
        action: counting,
        key,
        delta: extras.readBigUInt64BE(0),
        value: utf8(extras.readBigUInt64BE(8).toString()),
        creates: readU32(extras, 16) !== neverCreated,
        createdExpirySeconds: expiryAt(extras, 16),
        cas: safeCasOf(cas),
        largeCas: largeCasOf(cas),
        comparesCas: cas !== 0,
        returnsCas: true,
      });
      return request(
        command,
        (output, item) => {
          if (!isQuiet) {
            const value = Buffer.alloc(8);
            value.writeBigUInt64BE(BigInt(fromUtf8(item.value)));
            writeAnswer(output, asked, statuses.success, { value, cas: item.cas });
          }
        },
        (output, ending) => writeError(output, asked, statusOf[ending]),
        asked,
      );
    },
  };
}

function flush(isQuiet: boolean): BinaryCommand {
  return {
    extrasBytes: [0, 4],
    hasKey: false,
    hasValue: false,
    parse(asked) {
      const expirySeconds = asked.extras.length === 0 ? 0 : expiryAt(asked.extras, 0);
      const command = MemcachedCommand.create({ action: action.FLUSH, expirySeconds });
      return write(command, asked, isQuiet);
    },
  };
}

/** Without key, extras and value. */
function plain(parse: BinaryCommand["parse"]): BinaryCommand {
  return { extrasBytes: [0], hasKey: false, hasValue: false, parse };
}

function success(value?: string): BinaryCommand {
  const body = value === undefined ? {} : { value: utf8(value) };
  return plain((asked) =>
    answerOnly((output) => writeAnswer(output, asked, statuses.success, body)),
  );
}

function quit(isQuiet: boolean): BinaryCommand {
  return plain(
    (asked) =>
      new Action((session, output) => {
        if (!isQuiet) {
          writeAnswer(output, asked, statuses.success, {});
        }
        session.end();
      }),
  );
}

/** Undefined for an error. The lines of `stats detail dump` are the value of one field. */
function fieldsOf(report: Fields | string): Fields | undefined {
  if (typeof report !== "string") {
    return report;
  }
  if (report.endsWith("END")) {
    return [["detailed", `${report}\r\n`]];
  }
  return report.includes("ERROR") ? undefined : [];
}

const stats: BinaryCommand = {
  extrasBytes: [0],
  hasKey: undefined,
  hasValue: false,
  parse: (asked) =>
    refusableAction(
      async (session, output) => {
        const fields = fieldsOf(await statistics(session, textOf(asked.key).split(" ")));
        if (fields === undefined) {
          writeError(output, asked, statuses.notFound);
          return;
        }
        for (const [name, value] of fields) {
          writeAnswer(output, asked, statuses.success, {
            key: utf8(name),
            value: Buffer.from(String(value), "latin1"),
          });
        }
        writeAnswer(output, asked, statuses.success, {});
      },
      (output, refusal) => writeRefusal(output, asked, refusal),
    ),
};

const mechanisms = plain(
  (asked) =>
    new Action(({ services }, output) => {
      if (services.admission.handle.auth.enabled) {
        writeAnswer(output, asked, statuses.success, { value: utf8("PLAIN") });
      } else {
        writeError(output, asked, statuses.unknownCommand);
      }
    }),
);

/** SASL PLAIN (RFC 4616): an identity to act as, which is not used, the name and the password. */
const logIn: BinaryCommand = {
  extrasBytes: [0],
  hasKey: true,
  hasValue: true,
  parse: (asked) =>
    new Action(async (session, output) => {
      if (!session.services.admission.handle.auth.enabled) {
        writeError(output, asked, statuses.unknownCommand);
        return;
      }
      // As in Memcached, whatever becomes of this login.
      session.client.login = undefined;
      const [, name, password] = fromUtf8(asked.value).split("\0");
      try {
        if (textOf(asked.key) !== "PLAIN" || name === undefined || password === undefined) {
          throw new QuorateError("authFailed");
        }
        await session.logIn(name, password);
        writeAnswer(output, asked, statuses.success, { value: utf8("Authenticated") });
      } catch (error) {
        writeRefusal(output, asked, refusalOfLogin(error));
      }
    }),
};

/** Version, and the three of SASL. */
export const loginOpcodes: ReadonlySet<number> = new Set([0x0b, 0x20, 0x21, 0x22]);

export const binaryCommands: ReadonlyMap<number, BinaryCommand> = new Map([
  [0x00, read({})],
  [0x09, read({ isQuiet: true })],
  [0x0c, read({ tellsKey: true })],
  [0x0d, read({ tellsKey: true, isQuiet: true })],
  [0x01, store(action.SET, statuses.notStored, false)],
  [0x11, store(action.SET, statuses.notStored, true)],
  [0x02, store(action.ADD, statuses.exists, false)],
  [0x12, store(action.ADD, statuses.exists, true)],
  [0x03, store(action.REPLACE, statuses.notFound, false)],
  [0x13, store(action.REPLACE, statuses.notFound, true)],
  [0x04, remove(false)],
  [0x14, remove(true)],
  [0x05, count(action.INCREMENT, false)],
  [0x15, count(action.INCREMENT, true)],
  [0x06, count(action.DECREMENT, false)],
  [0x16, count(action.DECREMENT, true)],
  [0x07, quit(false)],
  [0x17, quit(true)],
  [0x08, flush(false)],
  [0x18, flush(true)],
  [0x0a, success()],
  [0x0b, success(version)],
  [0x0e, extend(action.APPEND, false)],
  [0x19, extend(action.APPEND, true)],
  [0x0f, extend(action.PREPEND, false)],
  [0x1a, extend(action.PREPEND, true)],
  [0x10, stats],
  [0x1c, read({ touches: true, tellsValue: false })],
  [0x1d, read({ touches: true })],
  [0x1e, read({ touches: true, isQuiet: true })],
  [0x23, read({ touches: true, tellsKey: true })],
  [0x24, read({ touches: true, tellsKey: true, isQuiet: true })],
  [0x20, mechanisms],
  [0x21, logIn],
  [0x22, logIn],
]);
