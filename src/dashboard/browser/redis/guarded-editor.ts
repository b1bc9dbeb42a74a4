// Edits a Redis value or element. If somebody has changed it meanwhile, it shows how, and lets the
// user decide.

import type { RedisExcerpt } from "../../data/replies.ts";
import { fromBase64 } from "../bytes.ts";
import { button, element } from "../dom.ts";
import { sizeText } from "../format.ts";
import { diffView } from "../keys/diff-view.ts";
import { Editor, type EditorOptions } from "../keys/editor.ts";
import { actions, rethrowForUser, warning } from "../questions.ts";
import { isCut } from "./excerpts.ts";

export interface Edit<Seen> extends Pick<EditorOptions, "fields" | "needsJson"> {
  /** What the user begins with. */
  readonly seen: Seen;
  readonly textOf: (seen: Seen) => RedisExcerpt;
  /** Saves a value, given in base64. False if it is no longer as `seen`. */
  readonly write: (seen: Seen, value: string) => Promise<boolean>;
  /** Undefined if it is gone. */
  readonly read: () => Promise<Seen | undefined>;
  /** In place of the difference of the texts. */
  readonly differenceTo?: (theirs: Seen) => HTMLElement;
  /** After a save, and after Cancel. */
  readonly onDone: () => void;
}

export function guardedEditor<Seen>(edit: Edit<Seen>): HTMLElement {
  const { textOf, onDone } = edit;
  const text = textOf(edit.seen);
  if (isCut(text)) {
    const reason = `At ${sizeText(text.sizeBytes)} this is too large to be edited here.`;
    return warning(reason, actions(button("Close", onDone)));
  }
  const notice = element("div", { role: "alert" });
  let { seen } = edit;
  const conflictOf = (theirs: Seen, mine: string): HTMLElement => {
    const replace = button("Replace theirs with mine", () => {
      seen = theirs;
      editor.element.requestSubmit();
    });
    return warning(
      "Somebody has changed this meanwhile. Nothing was saved.",
      element("p", {}, "From their value to yours:"),
      edit.differenceTo?.(theirs) ?? diffView(fromBase64(textOf(theirs).bytes), fromBase64(mine)),
      actions(button("Keep theirs", onDone), replace),
    );
  };
  const save = async (value: string): Promise<void> => {
    if (await edit.write(seen, value)) {
      return onDone();
    }
    const theirs = await edit.read();
    notice.replaceChildren(
      theirs === undefined
        ? warning("This was deleted meanwhile, or has expired. Nothing was saved.")
        : conflictOf(theirs, value),
    );
  };
  const editor = new Editor({
    ...edit,
    value: fromBase64(text.bytes),
    onCancel: onDone,
    onSave: (value) => save(value).catch(rethrowForUser),
  });
  queueMicrotask(() => editor.focus());
  return element("div", { class: "guarded" }, notice, editor.element);
}
