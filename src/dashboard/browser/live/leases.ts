// The view of locks, elections, services and all other leases.

import type { LeaseRow, Leases, QueueRow } from "../../data/replies.ts";
import { fromBase64, keyText, previewText } from "../bytes.ts";
import { element, found, show } from "../dom.ts";
import { compareNames, countOf, countText, durationText, hexId } from "../format.ts";
import type { Gateway } from "../gateway.ts";
import type { View } from "../views.ts";
import { type Instance, instancesOf } from "./services.ts";

export class LeasesView implements View {
  readonly #gateway: Gateway;

  /** `onOpen` shows a key, in base64. */
  constructor(gateway: Gateway, onOpen: (key: string) => void) {
    this.#gateway = gateway;
    found("leases").addEventListener("click", ({ target }) => {
      const key = (target as Element).closest<HTMLElement>("[data-key]")?.dataset["key"];
      if (key !== undefined) {
        onOpen(key);
      }
    });
  }

  async start(): Promise<void> {
    await this.refresh();
  }

  async refresh(): Promise<void> {
    const reply = await this.#gateway.ask<Leases>("leases");
    const { leases, count, queues, isWhole, mayLackQueues = false } = reply;
    const sorted = queues.toSorted((a, b) => compareNames(nameOf(a), nameOf(b)));
    const instances = instancesOf(leases);
    const serving = new Set(instances.map(({ lease }) => lease));
    const others = leases.filter((lease) => !lease.contends && !serving.has(lease));
    showRows("locks", sorted.filter((queue) => !isElection(queue)).map(queueRow), !mayLackQueues);
    showRows("elections", sorted.filter(isElection).map(queueRow), !mayLackQueues);
    showRows("services", instances.map(instanceRow), isWhole);
    showRows("other-leases", others.map(leaseRow), isWhole);
    const looked =
      leases.length < count
        ? `Of ${countOf(count, "lease")}, the ${countText(leases.length)} that end first are looked at.`
        : "Of a lease with many keys, only some are looked at.";
    const notes = [
      ...(mayLackQueues ? ["Not all locks and elections could be listed."] : []),
      ...(isWhole ? [] : [`The services and other leases may lack something. ${looked}`]),
    ];
    show(found("leases-note"), notes.join(" "));
    found("leases-note").hidden = notes.length === 0;
  }
}

/** Fills a table, which is hidden while it has no rows. */
function showRows(id: string, rows: readonly HTMLElement[], isWhole: boolean): void {
  const body = found(id);
  show(body, ...rows);
  body.closest("table")?.toggleAttribute("hidden", rows.length === 0);
  found(`${id}-none`).hidden = rows.length > 0 || !isWhole;
  found(`${id}-unseen`).hidden = rows.length > 0 || isWhole;
}

function row(...cells: readonly (Node | string)[]): HTMLElement {
  return element("tr", {}, ...cells.map((cell) => element("td", {}, cell)));
}

function keyButton(key: string, text: string): HTMLElement {
  const name = element("bdi", { class: "name" }, text);
  return element("button", { type: "button", class: "plain", "data-key": key }, name);
}

/** Only the leader knows it. */
function timeText({ leftSeconds }: Pick<LeaseRow, "leftSeconds">): string {
  if (leftSeconds === undefined) {
    return "not known";
  }
  return leftSeconds < 0 ? "expired" : durationText(leftSeconds);
}

function nameOf({ name }: QueueRow): string {
  return keyText(fromBase64(name));
}

/** A candidate's key has a value; that of a lock's waiter is empty. */
function isElection({ holder }: QueueRow): boolean {
  return holder !== undefined && holder.value !== "";
}

function queueRow(queue: QueueRow): HTMLElement {
  const { count, holder } = queue;
  if (holder === undefined) {
    const name = element("bdi", { class: "name" }, nameOf(queue));
    return row(name, "not known", "not known", "not known");
  }
  const who = isElection(queue)
    ? element("bdi", { class: "name" }, previewText(fromBase64(holder.value)))
    : `lease ${hexId(holder.lease.id)}`;
  const waiting = count === 1 ? "nobody" : countText(count - 1);
  return row(keyButton(holder.key, nameOf(queue)), who, waiting, timeText(holder.lease));
}

function instanceRow(instance: Instance, at: number, all: readonly Instance[]): HTMLElement {
  const { service, id, key, address, lease } = instance;
  return row(
    service === all[at - 1]?.service ? "" : element("bdi", { class: "name" }, service),
    keyButton(key, id),
    element("bdi", { class: "name" }, address),
    timeText(lease),
  );
}

function leaseRow(lease: LeaseRow): HTMLElement {
  const [first] = lease.keys;
  const more = lease.keyCount > 1 ? ` and ${countOf(lease.keyCount - 1, "more key")}` : "";
  const keys =
    first === undefined
      ? "no keys"
      : element("span", {}, keyButton(first.key, keyText(fromBase64(first.key))), more);
  return row(element("span", { class: "name" }, hexId(lease.id)), keys, timeText(lease));
}
