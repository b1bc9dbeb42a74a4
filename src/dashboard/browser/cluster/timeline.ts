// Renders the cluster events that the serving member has recorded.

import type { ClusterEvent } from "../../data/replies.ts";
import { element, found, show } from "../dom.ts";
import { dayText } from "../format.ts";
import type { Gateway } from "../gateway.ts";

export async function refreshTimeline(gateway: Gateway): Promise<void> {
  const { events } = await gateway.ask<{ events: readonly ClusterEvent[] }>("timeline");
  show(found("timeline"), ...events.map(eventRow));
}

function eventRow({ atMs, severity, text }: ClusterEvent): HTMLElement {
  return element(
    "li",
    {},
    element("time", { class: "quiet" }, dayText(atMs)),
    element("span", { class: `dot ${severity}`, "aria-hidden": "true" }),
    element("span", {}, text),
  );
}
