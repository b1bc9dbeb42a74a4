// The forms that create a Redis key, and that add an element to one.

import { textToBase64 } from "../bytes.ts";
import { element, labelled, textInput } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import { Editor } from "../keys/editor.ts";
import { Refusal, rethrowForUser } from "../questions.ts";
import { additionOf } from "./additions.ts";
import { lifetimeInput } from "./expiry.ts";
import { RemoteKey } from "./remote-key.ts";
import { allTypes, jsonType, typeName } from "./types.ts";

/** `databaseOf` gives the selected database. `onDone` gets the new key, if any. */
export function creationForm(
  gateway: Gateway,
  databaseOf: () => number,
  onDone: (key: RemoteKey | undefined) => void,
): HTMLElement {
  const name = textInput({ required: "" });
  const options = allTypes.map((value) => element("option", { value }, typeName(value)));
  const type = element("select", {}, ...options);
  const lifetime = lifetimeInput();
  const ownFields = element("div", { class: "fields" });
  let addition = additionOf(type.value);
  type.addEventListener("change", () => {
    addition = additionOf(type.value);
    ownFields.replaceChildren(...addition.fields);
  });
  const editor = new Editor({
    value: new Uint8Array(0),
    fields: [
      labelled("Key", name, "wide"),
      labelled("Type", type),
      labelled("Lifetime, seconds", lifetime),
      ownFields,
    ],
    needsJson: () => type.value === jsonType,
    onCancel: () => onDone(undefined),
    onSave: async (base64) => {
      const key = new RemoteKey(gateway, databaseOf(), textToBase64(name.value));
      const expiry =
        lifetime.value === "" ? [] : [{ words: ["EXPIRE", `${Number(lifetime.value)}`] }];
      const steps = [...addition.steps({ base64 }), ...expiry];
      if (!(await key.change("none", steps).catch(rethrowForUser))) {
        throw new Refusal("There is a key of that name already. Nothing was saved.");
      }
      onDone(key);
    },
  });
  queueMicrotask(() => name.focus());
  const heading = element("div", { class: "heading" }, element("h2", {}, "New key"));
  return element("div", { class: "key-detail" }, heading, editor.element);
}

/** Adds only to the key as it is: one that has expired meanwhile would come back for ever. */
export function additionEditor(
  key: RemoteKey,
  type: string,
  onDone: (isAdded: boolean) => void,
): Editor {
  const addition = additionOf(type);
  return new Editor({
    value: new Uint8Array(0),
    fields: addition.fields,
    onCancel: () => onDone(false),
    onSave: async (base64) => {
      if (!(await key.change(type, addition.steps({ base64 })).catch(rethrowForUser))) {
        throw new Refusal("This key is gone, or has another type now. Nothing was saved.");
      }
      onDone(true);
    },
  });
}
