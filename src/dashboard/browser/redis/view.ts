// The Redis view: the keys of a database on one side, and on the other the chosen key, the form for
// a new one, or the console.

import { concatBytes } from "../../../base/bytes.ts";
import { decodeName, encodeName } from "../address.ts";
import { fromBase64 } from "../bytes.ts";
import { found } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import { mayReplace } from "../keys/editor.ts";
import { Panes } from "../panes.ts";
import type { UserPermissions } from "../permissions.ts";
import type { View } from "../views.ts";
import { RedisConsole } from "./console.ts";
import { creationForm } from "./creation.ts";
import { RedisDetail } from "./detail.ts";
import { showCountdowns } from "./expiry.ts";
import { KeyList } from "./key-list.ts";
import { RemoteKey } from "./remote-key.ts";

const countdownEveryMs = 1_000;

export class RedisView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  readonly #panes = new Panes("redis", (place) => this.#open(place));
  readonly #list: KeyList;
  readonly #console: RedisConsole;
  /** What the panel shows beside keys. Each has the place "?name", and a button "redis-name". */
  readonly #panels = new Map<string, () => HTMLElement | undefined>([
    ["new", () => this.#creationForm()],
    ["console", () => this.#openConsole()],
  ]);
  #detail: RedisDetail | undefined;
  #ticker: ReturnType<typeof setInterval> | undefined;
  #isRefreshing = false;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#list = new KeyList(gateway, (key) => {
      if (key !== undefined || this.#detail !== undefined) {
        this.#panes.visit(key === undefined ? "" : placeOf(this.#list.database, key));
      }
    });
    this.#console = new RedisConsole(
      gateway,
      () => this.#list.database,
      (database) =>
        database === this.#list.database ? void this.#list.load() : this.#list.select(database),
    );
    for (const name of this.#panels.keys()) {
      found(`redis-${name}`).addEventListener("click", () => this.#panes.visit(`?${name}`));
    }
    found("redis-reload").addEventListener("click", () => {
      void this.#list.load();
      if (this.#detail !== undefined && mayReplace(this.#panes.panel)) {
        void this.#detail.load();
      }
    });
  }

  async start(): Promise<void> {
    found("redis-new").hidden = !this.#mayCreate;
    this.#ticker = setInterval(() => showCountdowns(found("redis")), countdownEveryMs);
    this.#panes.start();
    await this.#list.load();
  }

  follow(): void {
    this.#panes.follow();
  }

  async refresh(): Promise<void> {
    if (!this.#isRefreshing) {
      this.#isRefreshing = true;
      // Without a leader it takes long, and the state of the cluster must not wait for it.
      void Promise.allSettled([this.#list.refresh(), this.#detail?.refresh()]).then(() => {
        this.#isRefreshing = false;
      });
    }
  }

  stop(): void {
    clearInterval(this.#ticker);
    this.#list.stop();
  }

  clear(): void {
    this.#console.clear();
  }

  get #mayCreate(): boolean {
    return this.#permissions.mayChangeBelow(new TextEncoder().encode("redis/"));
  }

  #open(place: string): HTMLElement | undefined {
    const [, index, name] = /^\/(\d|1[0-5])\/(.*)$/s.exec(place) ?? [];
    const key = name === undefined ? undefined : decodeName(name);
    this.#detail?.stop();
    this.#detail = undefined;
    this.#list.mark(key);
    if (key === undefined) {
      return this.#panels.get(place.slice(1))?.();
    }
    const database = Number(index);
    const prefix = new TextEncoder().encode(`redis/${database}/`);
    this.#list.select(database);
    this.#detail = new RedisDetail(new RemoteKey(this.#gateway, database, key), {
      canChange: this.#permissions.mayChange(concatBytes([prefix, fromBase64(key)])),
      onChanged: () => void this.#list.check([key]).catch(() => undefined),
    });
    return this.#detail.element;
  }

  #creationForm(): HTMLElement | undefined {
    const onDone = (key: RemoteKey | undefined): void => {
      this.#panes.replace(key === undefined ? "" : placeOf(key.database, key.key));
      void this.#list.load();
    };
    return this.#mayCreate
      ? creationForm(this.#gateway, () => this.#list.database, onDone)
      : undefined;
  }

  #openConsole(): HTMLElement {
    queueMicrotask(() => this.#console.focus());
    return this.#console.element;
  }
}

function placeOf(database: number, key: string): string {
  return `/${database}/${encodeName(key)}`;
}
