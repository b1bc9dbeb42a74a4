// A simulated administrator: creates users and roles, enables authentication, makes random changes
// (invalid ones too), and toggles authentication.

import type { Rng } from "../../../src/base/index.ts";
import { utf8 } from "../../../src/base/index.ts";
import type { CommandResult } from "../../../src/node/index.ts";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  PasswordChange,
  PermissionType,
  UserCreation,
} from "../../../src/wire/index.ts";
import type { Callers } from "./auth-callers.ts";
import { authUsers, hashOf } from "./auth-callers.ts";
import type { Client } from "../workload/clients.ts";
import type { AuthKind } from "../history.ts";
import type { SimMember } from "../member.ts";
import type { World } from "../world.ts";

type Change = readonly [kind: AuthKind, body: Uint8Array];

const roles = ["r0", "r1", "r2", "r3"];
/** To what was not answered, milliseconds. */
const againMs = 100;

export class AuthAdmin {
  readonly #world: World;
  readonly #rng: Rng;
  readonly #callers: Callers;
  readonly #root: Client;
  /** Asks for changes that are mostly not its to ask for. */
  readonly #meddler: Client;
  readonly #everyMs: number;
  #isOver = false;

  constructor(world: World, rng: Rng, callers: Callers, root: Client, meddler: Client) {
    this.#world = world;
    this.#rng = rng;
    this.#callers = callers;
    this.#root = root;
    this.#meddler = meddler;
    this.#everyMs = [150, 500, 1500][rng.below(3)] ?? 500;
  }

  begin(): void {
    this.#found([...this.#founding()]);
  }

  /** Changes nothing more. */
  end(): void {
    this.#isOver = true;
  }

  *#founding(): Generator<Change> {
    yield this.#addUser("root", false);
    yield grantRole("root", "root");
    const half = this.#key(Math.floor(this.#world.options.keys / 2));
    const ranges = [
      ["k", half],
      ["k", "\0"],
      [this.#anyKey(), ""],
      ["a", "b"],
    ] as const;
    for (const [i, role] of roles.entries()) {
      const [from, rangeEnd] = ranges[i] ?? ["k", ""];
      yield ["roleAdd", AuthRoleAddRequest.encode({ name: role })];
      yield grant(role, from, rangeEnd, PermissionType.READWRITE);
    }
    for (const [i, user] of authUsers.entries()) {
      yield this.#addUser(user, false);
      yield grantRole(user, roles[i] ?? "r0");
      yield grantRole(user, "r3");
    }
  }

  /** One after another, each until it is answered; then authentication is turned on. */
  #found(changes: Change[]): void {
    const [next] = changes;
    if (next === undefined) {
      this.#later(() => this.#turn(), this.#world.options.faultSecs * 100);
      return;
    }
    this.#send(this.#root, next, (result) => {
      if (result !== undefined) {
        changes.shift();
      }
      this.#later(() => this.#found(changes), result === undefined ? againMs : 1);
    });
  }

  #later(act: () => void, meanMs: number): void {
    this.#world.scheduler.after(this.#rng.below(2 * meanMs), () => {
      if (!this.#isOver) {
        act();
      }
    });
  }

  #turn(): void {
    const isRoots = this.#rng.below(5) > 0;
    const change = this.#world.ledger.auth.state.enabled ? this.#change() : this.#whileOff();
    this.#send(isRoots ? this.#root : this.#meddler, change, () => {
      this.#later(() => this.#turn(), this.#everyMs);
    });
  }

  /** Mostly what leads to its being turned on again. */
  #whileOff(): Change {
    const { state } = this.#world.ledger.auth;
    if (this.#rng.below(3) === 0) {
      return this.#change();
    }
    if (!state.users.has("root")) {
      return this.#addUser("root", false);
    }
    return state.isRoot("root") ? ["authEnable", new Uint8Array(0)] : grantRole("root", "root");
  }

  #change(): Change {
    const role = this.#pick([...roles, ...roles, "root", "r9"]);
    const user = this.#pick([...authUsers, ...authUsers, "root", "u9"]);
    const chance = this.#rng.below(22);
    if (chance < 5) {
      return this.#grant(role);
    }
    if (chance < 8) {
      return this.#revoke(role);
    }
    if (chance < 11) {
      return grantRole(user, this.#rng.below(12) === 0 ? "root" : role);
    }
    if (chance < 13) {
      return ["userRevokeRole", AuthUserRevokeRoleRequest.encode({ name: user, role })];
    }
    if (chance < 15) {
      const passwordHash = hashOf(this.#callers.newPassword(user));
      return ["userChangePassword", PasswordChange.encode({ name: user, passwordHash })];
    }
    if (chance < 17) {
      return this.#addUser(user, this.#rng.below(8) === 0);
    }
    return this.#rareChange(chance - 17, user, role);
  }

  #rareChange(chance: number, user: string, role: string): Change {
    switch (chance) {
      case 0:
        return ["userDelete", AuthUserDeleteRequest.encode({ name: user })];
      case 1:
        return ["roleDelete", AuthRoleDeleteRequest.encode({ role })];
      case 2:
        return this.#rng.below(2) === 0
          ? ["authDisable", new Uint8Array(0)]
          : ["authEnable", new Uint8Array(0)];
      default:
        return ["roleAdd", AuthRoleAddRequest.encode({ name: role })];
    }
  }

  #addUser(name: string, noPassword: boolean): Change {
    const passwordHash = noPassword ? utf8("") : hashOf(this.#callers.newPassword(name));
    return ["userAdd", UserCreation.encode({ name, passwordHash, noPassword })];
  }

  /** One key, a range, everything from a key on, or what is no range at all. */
  #grant(role: string): Change {
    const [one, other] = [this.#anyKey(), this.#anyKey()].sort();
    const from = this.#pick([one ?? "k", one ?? "k", one ?? "k", "k", "a"]);
    const rangeEnd = this.#pick(["", other ?? "", other ?? "", "\0", "l"]);
    const kinds = [PermissionType.READWRITE, PermissionType.READ, PermissionType.WRITE];
    return grant(role, from, rangeEnd, this.#pick(kinds));
  }

  /** Mostly one that the role has. */
  #revoke(role: string): Change {
    const grants = this.#world.ledger.auth.state.roles.get(role) ?? [];
    const { from, rangeEnd } = this.#pick([...grants, { from: this.#anyKey(), rangeEnd: "" }]);
    const key = utf8(from);
    const body = AuthRoleRevokePermissionRequest.encode({ role, key, rangeEnd: utf8(rangeEnd) });
    return ["roleRevokePermission", body];
  }

  #send(
    client: Client,
    [kind, body]: Change,
    done: (result: CommandResult | undefined) => void,
  ): void {
    const up = this.#world.members.filter(({ node }) => node !== undefined);
    if (up.length === 0) {
      this.#later(() => done(undefined), againMs);
      return;
    }
    client.propose(this.#pick<SimMember>(up), kind, body, done);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#rng.below(choices.length)] as T;
  }

  #key(number: number): string {
    return `k${String(number).padStart(2, "0")}`;
  }

  #anyKey(): string {
    return this.#key(this.#rng.below(this.#world.options.keys));
  }
}

function grantRole(user: string, role: string): Change {
  return ["userGrantRole", AuthUserGrantRoleRequest.encode({ user, role })];
}

function grant(role: string, from: string, rangeEnd: string, permType: PermissionType): Change {
  const perm = { permType, key: utf8(from), rangeEnd: utf8(rangeEnd) };
  return ["roleGrantPermission", AuthRoleGrantPermissionRequest.encode({ name: role, perm })];
}
