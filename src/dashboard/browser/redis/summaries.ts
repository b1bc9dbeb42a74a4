// Shows what a Redis key has beside elements: the groups of a stream, the shape of a Bloom filter.

import type { RedisGroup, RedisValue } from "../../data/replies.ts";
import { element, fact, labelled, show, textInput } from "../dom.ts";
import { countText, durationText, sizeText } from "../format.ts";
import { failureText } from "../gateway.ts";
import { excerptText, table, textCell } from "./excerpts.ts";
import type { RemoteKey } from "./remote-key.ts";

export function groupsView({ groups = [], groupCount = 0 }: RedisValue): HTMLElement[] {
  if (groups.length === 0) {
    return [];
  }
  const titles = ["Group", "Last delivered", "Unread", "Pending", "Consumers"];
  const some = groupCount > groups.length ? `: ${groups.length} of ${countText(groupCount)}` : "";
  return [
    element("h3", {}, `Consumer groups${some}`),
    table("Consumer groups", titles, ...groups.map(groupRow)),
  ];
}

function groupRow(group: RedisGroup): HTMLElement {
  const { name, lastId, lag, pendingCount, consumers, consumerCount } = group;
  const lines = consumers.map(
    (each) =>
      `${excerptText(each.name)}: ${countText(each.pendingCount)} pending, ` +
      `idle for ${durationText(each.idleMs / 1_000)}`,
  );
  if (consumerCount > lines.length) {
    lines.push(`and ${countText(consumerCount - lines.length)} more`);
  }
  const figures = [
    lastId,
    lag === undefined ? "not known" : countText(lag),
    countText(pendingCount),
  ];
  return element(
    "tr",
    {},
    textCell(excerptText(name)),
    ...figures.map((text) => element("td", { class: "short" }, text)),
    textCell(lines.join("\n") || "none"),
  );
}

/** Of BF.INFO, beside the number of items. */
export function filterFacts({ properties = [] }: RedisValue): HTMLElement[] {
  const valueOf = (name: string): number | undefined =>
    properties.find(([each]) => each === name)?.[1] ?? undefined;
  const expansion = valueOf("Expansion rate");
  return [
    fact("Capacity", countText(valueOf("Capacity") ?? 0)),
    fact("Size", sizeText(valueOf("Size") ?? 0)),
    fact("Layers", countText(valueOf("Number of filters") ?? 0)),
    fact("When full", expansion === undefined ? "refuses items" : `adds a layer ×${expansion}`),
  ];
}

/** A filter does not know its items, but can be asked for one. */
export function filterQuestion(key: RemoteKey): HTMLElement {
  const item = textInput();
  const answer = element("p", { role: "status" });
  const check = element("button", {}, "Check");
  const form = element("form", { class: "line-form" }, labelled("Item", item), check, answer);
  const verdictOf = (count: number | undefined): string =>
    count === 1 ? "It was probably added." : "It was never added.";
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    show(answer);
    void key
      .count("BF.EXISTS", item.value)
      .then(verdictOf, failureText)
      .then((text) => show(answer, text));
  });
  return form;
}
