// The form fields and commands that add an element to a key of each type, or make a new key.

import { element, button, labelled, textInput } from "../dom.ts";
import type { Word } from "./commands.ts";
import type { Step } from "./remote-key.ts";
import { bloomType, jsonType } from "./types.ts";

export interface Addition {
  /** Those beside the value. */
  readonly fields: readonly HTMLElement[];
  steps(value: Word): Step[];
}

export const memberExists = "There is such a member already.";

export function scoreInput(score: string): HTMLInputElement {
  const pattern = String.raw`[+\-]?(inf|(\d+\.?\d*|\.\d+)([eE][+\-]?\d+)?)`;
  return textInput({ required: "", value: score, pattern, title: "A number, inf or -inf" });
}

export function additionOf(type: string): Addition {
  switch (type) {
    case "hash":
      return fieldAddition();
    case "list":
      return listAddition();
    case "set":
      return {
        fields: [],
        steps: (value) => [
          { words: ["SISMEMBER", value], expected: "=0", refusal: memberExists },
          { words: ["SADD", value] },
        ],
      };
    case "zset":
      return scoredAddition();
    case "stream":
      return entryAddition();
    case jsonType:
      return { fields: [], steps: (value) => [{ words: ["JSON.SET", "$", value] }] };
    case bloomType:
      return { fields: [], steps: (value) => [{ words: ["BF.ADD", value] }] };
    default:
      return { fields: [], steps: (value) => [{ words: ["SET", value] }] };
  }
}

function fieldAddition(): Addition {
  const name = textInput({ required: "" });
  const refusal = "There is a field of that name already.";
  return {
    fields: [labelled("Field", name, "wide")],
    steps: (value) => [
      { words: ["HEXISTS", name.value], expected: "=0", refusal },
      { words: ["HSET", name.value, value] },
    ],
  };
}

function listAddition(): Addition {
  const end = element(
    "select",
    {},
    element("option", { value: "RPUSH" }, "end"),
    element("option", { value: "LPUSH" }, "beginning"),
  );
  return { fields: [labelled("At the", end)], steps: (value) => [{ words: [end.value, value] }] };
}

function scoredAddition(): Addition {
  const score = scoreInput("0");
  return {
    fields: [labelled("Score", score)],
    steps: (value) => [
      { words: ["ZSCORE", value], expected: "nil", refusal: memberExists },
      { words: ["ZADD", score.value, value] },
    ],
  };
}

/** The editor has the value of the last field. */
function entryAddition(): Addition {
  const name = textInput({ required: "" });
  const others: (readonly [HTMLInputElement, HTMLInputElement])[] = [];
  const rows = element("div", { class: "fields" });
  const more = button("Another field", () => {
    const pair = [textInput(), textInput()] as const;
    const number = others.push(pair);
    const labels = [
      labelled(`Field ${number}`, pair[0]),
      labelled(`Value ${number}`, pair[1], "wide"),
    ];
    rows.append(element("div", { class: "fields" }, ...labels));
    pair[0].focus();
  });
  return {
    fields: [rows, labelled("Field", name, "wide"), more],
    steps(value) {
      const pairs = others.map((pair) => pair.map((input) => input.value));
      const filled = pairs.filter((pair) => pair.join("") !== "");
      return [{ words: ["XADD", "*", ...filled.flat(), name.value, value] }];
    },
  };
}
