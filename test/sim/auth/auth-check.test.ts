// Tests the permission checker: a recorded run with users passes, and falsified ones fail.

import { beforeAll, describe, expect, it } from "vitest";
import { checkRights, refusalIn } from "./auth-check.ts";
import { History } from "../history.ts";
import type { Operation } from "../history.ts";
import { Marks } from "../marks.ts";
import { chooseOptions } from "../options.ts";
import { Simulation } from "../run.ts";
import { Violation } from "../violation.ts";

const faults = ["crash", "loss", "stop"] as const;
const seedsTried = 10;
let simulation: Simulation;

function check(operation: Operation): void {
  const history = new History();
  history.operations.push(operation);
  checkRights(history, simulation.ledger, new Marks());
}

/** Answered in the state that they were asked in, so that one verdict alone is right. */
function steady(
  kinds: readonly string[],
  refusal: string | undefined,
  of = simulation,
): Operation[] {
  return of.history.operations.filter((operation) => {
    const { asked, answer, kind } = operation;
    const states = [asked?.fromIndex, asked?.toIndex].map(
      (index) => of.ledger.at(index ?? -1)?.auth,
    );
    return (
      kinds.includes(kind) &&
      answer !== undefined &&
      refusalIn(operation) === refusal &&
      states[0] !== undefined &&
      states[0] === states[1]
    );
  });
}

/** The first run in which a member restarted while authentication was on, and logins failed. */
async function findSimulation(): Promise<Simulation> {
  const wanted = { faults, members: 3, faultSecs: 20, thinkMs: 50, clients: 4, auth: true };
  for (let seed = 1; seed <= seedsTried; seed++) {
    const candidate = new Simulation(chooseOptions(seed, wanted));
    const { failure, marks } = await candidate.play();
    expect(failure).toBeUndefined();
    const hasWrongPasswords = steady(["login"], "authFailed", candidate).length > 5;
    if ((marks.get("start with auth on") ?? 0) > 0 && hasWrongPasswords) {
      return candidate;
    }
  }
  throw new Error(`no run of ${seedsTried} had wrong passwords, and a restart with authentication`);
}

beforeAll(async () => {
  simulation = await findSimulation();
}, 120_000);

describe("the check of permissions", () => {
  it("accepts what was recorded", () => {
    checkRights(simulation.history, simulation.ledger, new Marks());
  });

  it("finds who was served without a right", () => {
    const refused = steady(["read", "serializableRead", "readTxn"], "permissionDenied");
    expect(refused.length).toBeGreaterThan(20);
    for (const operation of refused) {
      expect(() => check({ ...operation, answer: " more=false count=0" })).toThrow(Violation);
    }
  });

  it("finds who was refused with a right", () => {
    const permitted = steady(["read", "serializableRead", "readTxn"], undefined);
    expect(permitted.length).toBeGreaterThan(20);
    for (const operation of permitted) {
      expect(() => check({ ...operation, answer: "error permissionDenied" })).toThrow(Violation);
    }
  });

  it("finds a wrong password that was taken for right", () => {
    const wrong = steady(["login"], "authFailed");
    expect(wrong.length).toBeGreaterThan(5);
    for (const operation of wrong) {
      const revision = simulation.ledger.at(operation.asked?.toIndex ?? 0)?.auth.revision;
      expect(() => check({ ...operation, answer: `right at ${revision}` })).toThrow(Violation);
    }
  });

  it("finds a write that came into the log under another name", () => {
    const writes = simulation.history.operations.filter(
      ({ id, caller }) => caller !== undefined && simulation.ledger.outcome(id) !== undefined,
    );
    expect(writes.length).toBeGreaterThan(100);
    for (const operation of writes.slice(0, 300)) {
      const { user = "", authRevision = 0 } = operation.caller ?? {};
      check(operation);
      for (const caller of [
        { user: `${user}1`, authRevision },
        { user, authRevision: authRevision + 1 },
      ]) {
        expect(() => check({ ...operation, caller })).toThrow(Violation);
      }
    }
  });
});
