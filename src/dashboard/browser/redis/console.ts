// A console for Redis commands. The lines of one input run together, as on a connection of their
// own; the member refuses those that would need it for longer.

import type { RedisReplies } from "../../data/replies.ts";
import { element, show } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import { changeFailureText } from "../questions.ts";
import { replyText } from "./reply-text.ts";

const keptInputs = 100;
/** Large commands take seconds. */
const timeoutMs = 60_000;

export class RedisConsole {
  readonly element: HTMLElement;
  readonly #gateway: Gateway;
  readonly #databaseOf: () => number;
  readonly #onRun: (database: number) => void;
  readonly #log = element("div", { role: "log", "aria-label": "Replies", class: "replies" });
  readonly #input = element("textarea", {
    "aria-label": "Command",
    placeholder: "HGETALL user:1",
    rows: "1",
    spellcheck: "false",
    autocapitalize: "none",
    autocomplete: "off",
  });
  readonly #run = element("button", { class: "primary" }, "Run");
  /** What was typed, the newest last. */
  #inputs: string[] = [];
  /** Which of them the arrow keys have gone back to. */
  #recalled = 0;

  /** `onRun` is called after each input, with the database that is selected then. */
  constructor(gateway: Gateway, databaseOf: () => number, onRun: (database: number) => void) {
    this.#gateway = gateway;
    this.#databaseOf = databaseOf;
    this.#onRun = onRun;
    const form = element("form", { class: "prompt" }, this.#input, this.#run);
    const hint = "Enter runs it. Shift+Enter adds a line, as for MULTI … EXEC. ↑ recalls an input.";
    this.element = element(
      "div",
      { class: "key-detail" },
      element("div", { class: "heading" }, element("h2", {}, "Console")),
      this.#log,
      form,
      element("p", { class: "quiet" }, hint),
    );
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      void this.#submit();
    });
    this.#input.addEventListener("keydown", (event) => {
      if (!event.shiftKey && !event.isComposing && this.#press(event.key)) {
        event.preventDefault();
      }
    });
  }

  focus(): void {
    this.#input.focus();
  }

  /** Inputs and replies may hold passwords. */
  clear(): void {
    this.#log.replaceChildren();
    [this.#inputs, this.#recalled, this.#input.value] = [[], 0, ""];
  }

  /** Returns whether the key press was handled. */
  #press(key: string): boolean {
    const { value, selectionStart } = this.#input;
    if (key === "Enter") {
      void this.#submit();
      return true;
    }
    const isUp = key === "ArrowUp" && !value.slice(0, selectionStart).includes("\n");
    const isDown = key === "ArrowDown" && !value.slice(selectionStart).includes("\n");
    const next = this.#recalled + (isUp ? -1 : 1);
    if ((!isUp && !isDown) || next < 0 || next > this.#inputs.length) {
      return false;
    }
    [this.#recalled, this.#input.value] = [next, this.#inputs[next] ?? ""];
    return true;
  }

  async #submit(): Promise<void> {
    const [text, database] = [this.#input.value.trim(), this.#databaseOf()];
    if (text === "" || this.#run.disabled) {
      return;
    }
    this.#inputs = [...this.#inputs, text].slice(-keptInputs);
    [this.#recalled, this.#input.value, this.#run.disabled] = [this.#inputs.length, "", true];
    const output = element("div", {}, "…");
    const typed = element("div", { class: "typed" }, `${database}> `, element("bdi", {}, text));
    this.#log.append(element("div", {}, typed, output));
    if (this.#log.children.length > keptInputs) {
      this.#log.firstChild?.remove();
    }
    try {
      const request = { database, text };
      const reply = await this.#gateway.ask<RedisReplies>("redis-commands", request, timeoutMs);
      const lines = reply.replies.map((each) =>
        element("div", { class: each.kind }, replyText(each)),
      );
      show(output, ...lines);
      this.#onRun(reply.databaseIndex === database ? this.#databaseOf() : reply.databaseIndex);
    } catch (error) {
      show(output, element("div", { class: "error" }, changeFailureText(error)));
    }
    this.#run.disabled = false;
    this.#input.scrollIntoView({ block: "nearest" });
  }
}
