// Renders the cluster's status line, its problems, its members, and this member's statistics.

import type { ClusterView, MemberView, Problem } from "./cluster.ts";
import { element, fact, found, show } from "../dom.ts";
import { countOf, countText, millisecondsText, nothing } from "../format.ts";

/** The part that is visible in every view. */
export function showHealth({ members, problems }: ClusterView): void {
  const self = members.find(({ isSelf }) => isSelf);
  const leader = members.find(({ role }) => role === "leader");
  const connected = members.filter((member) => member.connected).length;
  const isCritical = problems.some(({ severity }) => severity === "critical");
  const state = isCritical ? "critical" : problems.length > 0 ? "warning" : "good";
  const headline = { critical: "Impaired", warning: "Needs attention", good: "Healthy" }[state];
  showSummary(
    state,
    headline,
    `${connected} of ${countOf(members.length, "member")} connected, ${
      leader === undefined ? "no leader" : `${leader.name} leads`
    }`,
  );
  document.title = `${headline} – ${self?.name ?? "member"} – Quorate`;
  show(found("problems"), ...problems.map(problemBox));
}

export function showMembers({ members, facts }: ClusterView): void {
  const self = members.find(({ isSelf }) => isSelf);
  const leader = members.find(({ role }) => role === "leader");
  show(found("members"), ...members.map(memberRow));
  const knowsLags = leader === undefined || leader === self;
  show(
    found("members-note"),
    knowsLags ? "" : "The leader's page tells how far others are behind.",
  );
  show(found("self"), `This member: ${self?.name ?? nothing}`);
  show(found("facts"), ...facts.map(([name, value]) => fact(name, value)));
}

export function showSummary(
  state: "good" | "warning" | "critical",
  headline: string,
  detail: string,
): void {
  show(
    found("summary"),
    element("span", { class: `dot ${state}`, "aria-hidden": "true" }),
    element("strong", {}, headline),
    element("span", { class: "detail" }, detail),
  );
}

function problemBox({ severity, title, remedy }: Problem): HTMLElement {
  return element(
    "div",
    { class: `problem ${severity}` },
    element("strong", {}, title),
    element("p", {}, remedy),
  );
}

function memberRow(member: MemberView): HTMLElement {
  const { name, role, isSelf, connected, roundTripMs, lagEntries } = member;
  const trip = roundTripMs === undefined ? "connected" : millisecondsText(roundTripMs);
  return element(
    "tr",
    {},
    element(
      "th",
      { scope: "row" },
      element("span", { class: `dot ${connected ? "good" : "critical"}`, "aria-hidden": "true" }),
      element("bdi", { class: "member" }, name),
      addressOf(member),
    ),
    element("td", {}, element("span", { class: `role ${role}` }, role)),
    element("td", {}, isSelf ? "this member" : connected ? trip : "not connected"),
    element("td", { class: "number" }, lagEntries === undefined ? nothing : countText(lagEntries)),
  );
}

/** Links to another member's own dashboard. */
function addressOf({ clientUrl, isSelf }: MemberView): HTMLElement {
  const text = clientUrl?.replace(/^https?:\/\//, "") ?? "not started yet";
  const isWeb = clientUrl !== undefined && /^https?:\/\//.test(clientUrl);
  return isWeb && !isSelf
    ? element("a", { class: "address", href: `${clientUrl}/dashboard` }, text)
    : element("span", { class: "address" }, text);
}
