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

/** For a member that does not answer: leads to the same page on the others. */
export function showSilence(view: ClusterView): void {
  const links = view.members.flatMap(({ name, isSelf, clientUrl }) =>
    isSelf || !isWeb(clientUrl)
      ? []
      : [
          element(
            "a",
            { href: `${clientUrl}/dashboard${location.hash}` },
            element("bdi", {}, name),
          ),
        ],
  );
  const remedy = links.length === 0 ? "See whether it runs." : "Go on at another member:";
  const title = element("strong", {}, "This member does not answer, so this page is out of date");
  const box = element("p", { class: "others" }, remedy, ...links);
  show(found("problems"), element("div", { class: "problem critical" }, title, box));
  showMembers(view);
}

export function showMembers({ members, facts, isSilent }: ClusterView): void {
  const self = members.find(({ isSelf }) => isSelf);
  const leader = members.find(({ role }) => role === "leader");
  show(found("members"), ...members.map((member) => memberRow(member, isSilent)));
  const knowsLags = leader === undefined || leader === self;
  show(
    found("members-note"),
    knowsLags || isSilent ? "" : "The leader's page tells how far others are behind.",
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

/** The colour of its dot, its role, and its round trip. */
function stateOf(member: MemberView, isSilent: boolean): readonly [string, string, string] {
  const { role, isSelf, connected, roundTripMs } = member;
  if (isSilent) {
    return isSelf ? ["critical", "unreachable", "this member"] : ["notice", "not known", nothing];
  }
  if (!connected) {
    // Whether it follows anybody is not known. That a learner has no vote is.
    return [
      "critical",
      role === "learner" ? "unreachable learner" : "unreachable",
      "not connected",
    ];
  }
  const trip = roundTripMs === undefined ? "connected" : millisecondsText(roundTripMs);
  return ["good", role, isSelf ? "this member" : trip];
}

function memberRow(member: MemberView, isSilent: boolean): HTMLElement {
  const [dot, role, trip] = stateOf(member, isSilent);
  const isLost = isSilent || (!member.connected && member.role === "leader");
  const lagEntries = isLost ? undefined : member.lagEntries;
  return element(
    "tr",
    {},
    element(
      "th",
      { scope: "row" },
      element("span", { class: `dot ${dot}`, "aria-hidden": "true" }),
      element("bdi", { class: "member" }, member.name),
      addressOf(member),
    ),
    element("td", {}, element("span", { class: role === "leader" ? "leader" : "" }, role)),
    element("td", {}, trip),
    element("td", { class: "number" }, lagEntries === undefined ? nothing : countText(lagEntries)),
  );
}

function isWeb(url: string | undefined): boolean {
  return url !== undefined && /^https?:\/\//.test(url);
}

/** Links to another member's own dashboard. */
function addressOf({ clientUrl, isSelf }: MemberView): HTMLElement {
  const text = clientUrl?.replace(/^https?:\/\//, "") ?? "not started yet";
  return isWeb(clientUrl) && !isSelf
    ? element("a", { class: "address", href: `${clientUrl}/dashboard` }, text)
    : element("span", { class: "address" }, text);
}
