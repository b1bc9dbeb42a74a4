// The view of users and roles: all of them for root, and one's own for others.

import type { Users } from "../../data/replies.ts";
import { toBase64 } from "../bytes.ts";
import { element, found, show } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import type { UserPermissions, Span } from "../permissions.ts";
import type { View } from "../views.ts";
import { keysText, openEnd } from "./keys-text.ts";

export class UsersView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
  }

  async start(): Promise<void> {
    await this.refresh();
  }

  async refresh(): Promise<void> {
    const { users, roles } = await this.#gateway.ask<Users>("users");
    show(found("own-permissions"), ...this.#ownPermissions());
    show(
      found("users-list"),
      ...users.map((user) =>
        row(
          user.name,
          user.hasAcl ? "Redis rules: see ACL GETUSER" : user.roles.join(", ") || "no roles",
        ),
      ),
    );
    found("users-card").hidden = users.length === 0;
    found("roles-card").hidden = roles.length === 0;
    show(
      found("roles-list"),
      ...roles.map(({ name, permissions }) => {
        const lines = permissions.map(({ access, key, rangeEnd }) =>
          element(
            "li",
            {},
            `${access} `,
            element("bdi", { class: "name" }, keysText(key, rangeEnd)),
          ),
        );
        const all = name === "root" ? "everything" : "nothing";
        return row(name, lines.length === 0 ? all : element("ul", {}, ...lines));
      }),
    );
  }

  #ownPermissions(): Node[] {
    const { isOn, user, read, write } = this.#permissions;
    if (!isOn) {
      const hint = "Everybody who reaches this member may read and change everything.";
      return [
        element("p", {}, "Authentication is off. ", hint),
        element(
          "p",
          { class: "quiet" },
          "quoratectl auth enable turns it on, once there is a user root.",
        ),
      ];
    }
    return [
      element("p", {}, "Signed in as ", element("strong", {}, user)),
      element("p", {}, "May read ", ...spansText(read)),
      element("p", {}, "May change ", ...spansText(write)),
    ];
  }
}

function row(name: string, content: Node | string): HTMLElement {
  const heading = element("th", { scope: "row" }, element("bdi", {}, name));
  return element("tr", {}, heading, element("td", {}, content));
}

function spansText(spans: readonly Span[]): (Node | string)[] {
  return spans.length === 0
    ? ["nothing here"]
    : spans.flatMap(({ begin, end }, at) => {
        const text = keysText(toBase64(begin), end === undefined ? openEnd : toBase64(end));
        const name = element("bdi", { class: "name" }, text);
        return at === 0 ? [name] : [", ", name];
      });
}
