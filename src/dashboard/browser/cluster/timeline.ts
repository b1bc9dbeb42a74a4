// Renders the cluster events that the serving member has recorded.

import type { Happening } from "../../data/answers.ts";
import { element, found, show } from "../dom.ts";
import { dayText } from "../format.ts";
import type { Gateway } from "../gateway.ts";

export async function refreshTimeline(gateway: Gateway): Promise<void> {
  const { happenings } = await gateway.ask<{ happenings: readonly Happening[] }>("timeline");
  show(found("timeline"), ...happenings.map(happeningRow));
}

function happeningRow({ atMs, severity, text }: Happening): HTMLElement {
  return element(
    "li",
    {},
    element("time", { class: "quiet" }, dayText(atMs)),
    element("span", { class: `dot ${severity}`, "aria-hidden": "true" }),
    element("span", {}, text),
  );
}
