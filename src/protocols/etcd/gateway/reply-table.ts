// Caches for each message type how its fields are written as JSON.

import {
  enumDescriptors,
  type FieldDescriptor,
  messageDescriptors,
  type Reader,
} from "../../../wire/index.ts";

export interface ReplyField {
  readonly name: string;
  /** The text before the value, for the first field of an object and for later ones. */
  readonly firstLabel: string;
  readonly laterLabel: string;
  /** Fields of one oneof share a bit. */
  readonly bit: number;
  readonly isRepeated: boolean;
  readonly isBytes: boolean;
  /** Reads a value that is not length-delimited. Repeated ones are packed. */
  readonly textOf: ((reader: Reader) => string) | undefined;
  readonly message: ReplyMessage | undefined;
}

/** By tag. */
export type ReplyMessage = readonly (ReplyField | undefined)[];

const messages = new Map<string, ReplyMessage>();

export function replyMessageOf(type: string): ReplyMessage {
  const known = messages.get(type);
  if (known !== undefined) {
    return known;
  }
  const message: (ReplyField | undefined)[] = [];
  // Registered before its fields, since transactions are recursive.
  messages.set(type, message);
  const fields = messageDescriptors[type]?.fields ?? [];
  for (const [at, descriptor] of fields.entries()) {
    const { number, oneof } = descriptor;
    const place = oneof === undefined ? at : fields.findIndex((each) => each.oneof === oneof);
    const field = fieldOf(descriptor, 1 << place);
    const isDelimited = field.textOf === undefined || field.isRepeated;
    const wireType = isDelimited ? 2 : Number(descriptor.type === "fixed64");
    message[number * 8 + wireType] = field;
  }
  return message;
}

function fieldOf({ name, type, repeated }: FieldDescriptor, bit: number): ReplyField {
  const label = `"${name}":${repeated ? "[" : ""}`;
  return {
    name,
    firstLabel: label,
    laterLabel: `,${label}`,
    bit,
    isRepeated: repeated,
    isBytes: type === "bytes",
    textOf: scalarTexts[type] ?? enumText(type),
    message: messageDescriptors[type] === undefined ? undefined : replyMessageOf(type),
  };
}

const scalarTexts: Readonly<Record<string, ReplyField["textOf"]>> = {
  bool: (reader) => String(reader.bool()),
  int32: (reader) => String(reader.int32()),
  uint32: (reader) => String(reader.uint32()),
  int64: (reader) => `"${readSmall(reader) ?? reader.int64Big()}"`,
  uint64: (reader) => `"${readSmall(reader) ?? reader.uint64Big()}"`,
  fixed64: (reader) => `"${reader.fixed64Big()}"`,
};

/** Avoids a slow bigint for most numbers. Larger ones are left unread. */
function readSmall(reader: Reader): number | undefined {
  const { offset } = reader;
  const value = reader.int64();
  if (value >= 0 && value < Number.MAX_SAFE_INTEGER) {
    return value;
  }
  reader.offset = offset;
  return undefined;
}

function enumText(type: string): ReplyField["textOf"] {
  const values = enumDescriptors[type];
  if (values === undefined) {
    return undefined;
  }
  const names = new Map(Object.entries(values).map(([name, number]) => [number, `"${name}"`]));
  return (reader) => {
    const number = reader.int32();
    return names.get(number) ?? String(number);
  };
}
