// Checks permissions against the states during each request: no request succeeds that was permitted
// in none of them, and none is refused that was permitted in all. Writes are judged at their one
// place in the log, by the ledger; here, that they got there under the name that they were asked
// for in.

import { refusals } from "./auth-state.ts";
import type { AuthState } from "./auth-state.ts";
import type { History, Operation } from "../history.ts";
import type { Ledger } from "../checks/ledger.ts";
import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";

/** Throws Violation. */
export function checkRights(history: History, ledger: Ledger, marks: Marks): void {
  for (const operation of history.operations) {
    checkCaller(operation, ledger);
    checkVerdict(operation, ledger);
    count(operation, marks);
  }
}

function name({ kind, id, client, member, caller }: Operation): string {
  return `${kind} ${id} of c${client} (${caller?.user}, ${caller?.authRevision}) at ${member}`;
}

function checkCaller(operation: Operation, ledger: Ledger): void {
  const applied = ledger.outcome(operation.id);
  const { caller } = operation;
  if (applied !== undefined && caller !== undefined) {
    const { user, authRevision } = applied.caller;
    demand(
      user === caller.user && authRevision === caller.authRevision,
      () => `${name(operation)} came into the log as of ${user}, ${authRevision}`,
    );
  }
}

/** What the answer says of permissions; undefined for "granted". */
export function refusalIn({ kind, answer }: Operation): string | undefined {
  const code = answer?.startsWith("error ") === true ? answer.slice("error ".length) : "";
  return kind === "login" ? answer : refusals.has(code) ? code : undefined;
}

function checkVerdict(operation: Operation, ledger: Ledger): void {
  const { asked, answer } = operation;
  if (asked === undefined || answer === undefined) {
    return;
  }
  const told = refusalIn(operation);
  const possible = new Set<string | undefined>();
  let last: AuthState | undefined;
  for (let index = asked.fromIndex; index <= Math.min(asked.toIndex, ledger.length); index++) {
    const state = ledger.at(index)?.auth;
    if (state !== undefined && state !== last) {
      possible.add(asked.verdict(state));
      last = state;
    }
  }
  demand(
    possible.has(told),
    () =>
      `${name(operation)} was ${told ?? "permitted"}; from ${asked.fromIndex} to ` +
      `${asked.toIndex} it was ${[...possible].map((each) => each ?? "permitted").join(", ")}`,
  );
}

function count(operation: Operation, marks: Marks): void {
  const { caller, answer, kind } = operation;
  if (caller === undefined || answer === undefined || kind === "login") {
    return;
  }
  const refusal = refusalIn(operation);
  if (refusal !== undefined) {
    marks.hit(`refused ${refusal}`);
  } else if (caller.authRevision > 0) {
    marks.hit(caller.user === "root" ? "permitted to root" : "permitted to a user");
  }
}
