// An anonymous client that calls methods which require a user, also by non-canonical paths.

import { QuorateError } from "../../../src/base/index.ts";
import type { Rng } from "../../../src/base/index.ts";
import { rpcPath, rpcTable } from "../../../src/protocols/etcd/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { FrontEnd } from "../front-end.ts";
import type { SimMember } from "../member.ts";
import { briefly, demand } from "../violation.ts";
import type { World } from "../world.ts";

/** Mean time between two tries, milliseconds. */
const everyMs = 1000;

/** Everything about leases, members, maintenance and users, but what logging in takes. */
const openToNobody = ["AuthStatus", "Authenticate"];
const closedPaths = rpcTable
  .filter(({ service }) => /^etcdserverpb\.(Lease|Cluster|Maintenance|Auth)$/.test(service))
  .filter(({ kind, method }) => kind === "unary" && !openToNobody.includes(method))
  .map(rpcPath);
/** Changes nothing where it is served. */
const harmlessPath = "/etcdserverpb.Lease/LeaseLeases";

/** `/package.Service/Method` in ways that a check by text may take for another. */
const otherSpellings: readonly ((path: string) => string)[] = [
  (path) => path.slice(1),
  (path) => `/${path}`,
  (path) => `${path}/`,
  (path) => `${path}?`,
  (path) => path.toLowerCase(),
];

export class Intruder {
  readonly #world: World;
  readonly #rng: Rng;
  readonly #frontEnds = new WeakMap<QuorateNode, FrontEnd>();

  constructor(world: World, rng: Rng) {
    this.#world = world;
    this.#rng = rng;
  }

  begin(): void {
    const { scheduler, members } = this.#world;
    scheduler.after(this.#rng.below(2 * everyMs), () => {
      const member = members[this.#rng.below(members.length)] as SimMember;
      const path = closedPaths[this.#rng.below(closedPaths.length)] as string;
      const spelling = otherSpellings[this.#rng.below(otherSpellings.length)];
      member.process?.run(() => {
        if (member.node !== undefined) {
          this.#try(member, member.node, path, spelling?.(path) ?? path);
        }
      });
      this.begin();
    });
  }

  #try({ name, process }: SimMember, node: QuorateNode, path: string, misspelt: string): void {
    const world = this.#world;
    const clock = process?.clock;
    if (clock === undefined) {
      return;
    }
    const frontEnd = this.#frontEnds.get(node) ?? new FrontEnd(node, clock, this.#rng);
    this.#frontEnds.set(node, frontEnd);
    const { kind } = frontEnd.resolve(misspelt);
    if (kind !== "refused") {
      world.fail(new Error(`${name} finds a method by the path ${misspelt}`));
    }
    if (!node.hasJoined) {
      // Whether it may be served is known only from what the others have applied.
      const applied = Math.max(...world.members.map((other) => other.status()?.applied ?? 0));
      void frontEnd.refusalOfNobody(harmlessPath).then((refusal) => {
        if (refusal === undefined && node.status().applied < applied) {
          world.fail(new Error(`${name} serves a stranger before it has caught up`));
        }
      });
    } else if (node.auth.enabled) {
      // A member whose disk hangs refuses some calls before it checks the caller.
      const { isStalled } = node;
      void frontEnd.refusalOfNobody(path).then((refusal) => {
        try {
          const code = refusal instanceof QuorateError ? refusal.code : undefined;
          demand(
            code === "userEmpty" ||
              code === "learnerRpcNotSupported" ||
              (code === "diskStalled" && isStalled),
            () => `${name} answers ${path} to nobody: ${briefly(refusal ?? "served")}`,
          );
          world.marks.hit("nobody turned away");
        } catch (failure) {
          world.fail(failure);
        }
      });
    }
  }
}
