// The form that creates a key.

import { textToBase64 } from "../bytes.ts";
import { element, labelled, textInput } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import { rethrowForUser } from "../questions.ts";
import { Editor } from "./editor.ts";
import { createPair } from "./pairs.ts";

/** The longest lease of etcd's API. */
const lifetimeSecondsMax = 9_000_000_000;

/** `folder` is the initial prefix of the name. `onDone` gets the new key in base64, if any. */
export function creationForm(
  gateway: Gateway,
  folder: string,
  onDone: (key: string | undefined) => void,
): HTMLElement {
  const name = textInput({ required: "", value: folder });
  const lifetime = element("input", {
    type: "number",
    min: "1",
    max: String(lifetimeSecondsMax),
    placeholder: "for ever",
  });
  const editor = new Editor({
    value: new Uint8Array(0),
    fields: [labelled("Key", name, "wide"), labelled("Lifetime, seconds", lifetime)],
    onCancel: () => onDone(undefined),
    onSave: async (value) => {
      const key = textToBase64(name.value);
      const seconds = lifetime.value === "" ? undefined : Number(lifetime.value);
      const outcome = await createPair(gateway, key, value, seconds).catch(rethrowForUser);
      if (!outcome.done) {
        throw new Error("There is a key of that name already. Nothing was saved.");
      }
      onDone(key);
    },
  });
  queueMicrotask(() => {
    name.focus();
    name.setSelectionRange(folder.length, folder.length);
  });
  return element(
    "div",
    { class: "key-detail" },
    element("div", { class: "heading" }, element("h2", {}, "New key")),
    editor.element,
  );
}
