// Holds back a proposal until the cluster has the feature level that its kind of command needs.

import { type CommandKind, type CommandResult, encodeSettings } from "../../state/apply/index.ts";
import { type Caller, release02Level, release03Level, system } from "../../base/index.ts";
import type { FeatureAgreement } from "../members/feature-agreement.ts";
import type { OnPart } from "./pending-proposals.ts";
import type { Proposer } from "./proposer.ts";

/** Other kinds are known at every level. */
const requiredLevels: ReadonlyMap<CommandKind, number> = new Map<CommandKind, number>([
  ["operation", release02Level],
  ["dataSettings", release02Level],
  ["aclChange", release02Level],
  ["aclDeletion", release02Level],
  ["trashChange", release03Level],
  ["signOut", release03Level],
  ["accessKeyCreate", release03Level],
  ["accessKeyDelete", release03Level],
]);

type Features = Pick<FeatureAgreement, "use">;

export class ProposalGate {
  readonly #proposer: Pick<Proposer, "propose">;
  readonly #features: Features;

  constructor(proposer: Pick<Proposer, "propose">, features: Features) {
    this.#proposer = proposer;
    this.#features = features;
  }

  /** As `Proposer.propose`. */
  propose(
    kind: CommandKind,
    encoded: Uint8Array,
    caller: Caller,
    onPart?: OnPart,
    deadlineMs?: number,
    sizeBytesMax?: number,
  ): Promise<CommandResult> {
    const level = requiredLevels.get(kind);
    return level === undefined
      ? this.#proposer.propose(kind, encoded, caller, onPart, deadlineMs, sizeBytesMax)
      : this.#features.use(level, () =>
          this.#proposer.propose(kind, encoded, caller, onPart, deadlineMs, sizeBytesMax),
        );
  }

  /** Proposes a no-op on the data store: a change of settings that names none. */
  readonly probeLog = (): Promise<CommandResult> =>
    this.propose("dataSettings", encodeSettings({}), system);
}
