// Finds messages by their full names, and their fields by name.

import { type FieldDescriptor, messageDescriptors } from "../../../wire/index.ts";

export interface Message {
  readonly byName: ReadonlyMap<string, FieldDescriptor>;
}

const messages = new Map<string, Message>();

export function messageOf(type: string): Message {
  let message = messages.get(type);
  if (message === undefined) {
    const fields = messageDescriptors[type]?.fields ?? [];
    message = {
      byName: new Map(
        fields.flatMap((field) => [
          [field.name, field],
          [field.jsonName, field],
        ]),
      ),
    };
    messages.set(type, message);
  }
  return message;
}
