// docs/operations/first-cluster.md, typed as it stands, then a renewal and a restore by their
// pages. The three machines are folders and ports on loopback, and the shell stands in for systemd.

import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, it } from "vitest";
import { freePorts } from "../support/ports.ts";
import { withTimeout } from "../support/processes.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** A shell in a folder of its own, whose commands come one block after the other. */
class Shell {
  readonly folder = mkdtempSync(join(tmpdir(), "quorate-documented-"));
  readonly #child;
  readonly #ended: Promise<void>;
  #output = "";
  #wake: () => void = () => {};

  constructor() {
    const bin = join(this.folder, "bin");
    mkdirSync(bin);
    symlinkSync(join(root, "bin/quorate"), join(bin, "quorate"));
    const script = join(root, "dist/cli/quoratectl.js");
    writeFileSync(join(bin, "quoratectl"), `#!/bin/sh\nexec node ${script} "$@"\n`, {
      mode: 0o755,
    });
    const env = { ...process.env, PATH: `${bin}:${process.env["PATH"]}`, ETCDCTL_API: "3" };
    this.#child = spawn("bash", [], {
      cwd: this.folder,
      env,
      stdio: "pipe",
      // A group of its own, which holds the members too.
      detached: true,
    });
    this.#ended = new Promise((resolve) => this.#child.once("exit", () => resolve()));
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream.on("data", (text: Buffer) => {
        this.#output += text.toString();
        this.#wake();
      });
    }
  }

  /** Types commands; resolves with what was printed until they had ended well. */
  async type(commands: string): Promise<string> {
    const from = this.#output.length;
    this.#child.stdin.write(`set -e\n${commands}\nset +e\necho "== typed"\n`);
    await this.until(/^== typed$/m, from);
    return this.#output.slice(from);
  }

  /** Resolves once `pattern` has been printed as often as asked. */
  async until(pattern: RegExp, from = 0, times = 1): Promise<void> {
    const all = new RegExp(pattern.source, "gm");
    const printed = new Promise<void>((resolve) => {
      this.#wake = () => {
        if ((this.#output.slice(from).match(all)?.length ?? 0) >= times) {
          resolve();
        }
      };
      this.#wake();
    });
    const failed = this.#ended.then(() => {
      throw new Error(`a command failed:\n${this.#output}`);
    });
    const either = Promise.race([printed, failed]);
    await withTimeout(either, 60_000, () => `no ${pattern.source} in:\n${this.#output}`);
  }

  async end(): Promise<void> {
    process.kill(-(this.#child.pid as number), "SIGKILL");
    await this.#ended;
    rmSync(this.folder, { recursive: true, force: true });
  }
}

const machines = [1, 2, 3];
let shell: Shell;
let ports: readonly number[] = [];
beforeAll(async () => {
  ports = await freePorts(9);
  shell = new Shell();
});
afterAll(() => shell?.end());

function blocksOf(page: string): string[] {
  const text = readFileSync(join(root, "docs/operations", page), "utf8");
  return [...text.matchAll(/^ *```sh\n([\s\S]*?)^ *```$/gm)].map(([, block = ""]) => block);
}

/** The text with loopback addresses, and with the folders of `machine`. */
function placed(text: string, machine = 0): string {
  return text
    .replaceAll(/10\.0\.0\.(\d)(:| -p )(23\d\d)/g, (_, host: string, gap: string, port: string) => {
      return `127.0.0.1${gap}${ports[3 * (Number(host) - 1) + Number(port) - 2379]}`;
    })
    .replaceAll(/10\.0\.0\.\d/g, "127.0.0.1")
    .replaceAll(/\/(?:etc|var)\//g, `${shell.folder}/machine${machine}$&`);
}

/** What the reader makes of a text for the first machine: all but the list of members changes. */
function adapted(text: string, machine: number): string {
  const own = text.replaceAll(/initial-cluster[:=] ?\S+|node1|10\.0\.0\.1/g, (match) =>
    match.startsWith("initial") ? match : match.replace(/1$/, String(machine)),
  );
  return placed(own, machine);
}

/** Writes each machine's configuration, and waits until the members serve. */
async function startMembers(token: string, starts: number): Promise<void> {
  const settings = readFileSync(join(root, "deploy/systemd/quorate.yml"), "utf8")
    .replace(",https://127.0.0.1:2379", "")
    .replace("token: quorate", `token: ${token}`);
  for (const machine of machines) {
    const file = placed("/etc/quorate/quorate.yml", machine);
    writeFileSync(file, adapted(settings, machine));
    await shell.type(`quorate --config-file=${file} &`);
  }
  await shell.until(/ready to serve client requests/, 0, starts * machines.length);
}

it("gives a protected cluster that can be renewed and restored", async () => {
  const [, certificates = "", install = "", , check = "", users = "", app = "", backup = ""] =
    blocksOf("first-cluster.md");
  await shell.type(`DEPLOY=${root}/deploy/systemd; useradd() { :; }; chown() { :; }`);
  await shell.type(placed(certificates));
  expect(statSync(join(shell.folder, "certs/members-ca.key")).mode & 0o777).toBe(0o600);
  for (const machine of machines) {
    const folders = placed("mkdir -p /etc/systemd/system /var/lib", machine);
    await shell.type(`${folders}; cd certs\n${adapted(install, machine)}\ncd ..`);
  }
  await startMembers("quorate", 1);
  expect((await shell.type(placed(check))).match(/is healthy/g)).toHaveLength(3);

  await shell.type(users);
  expect(await shell.type(placed(app))).toMatch(/^OK$/m);
  expect(await shell.type(placed(app).replace("app:greeting", "other"))).toContain("NOPERM");
  await shell.type(placed(backup));

  await shell.type(blocksOf("security.md")[0] ?? "");
  await shell.type(placed("cp certs/member-node1.crt /etc/quorate/certs/member.crt", 1));
  await shell.type("quoratectl endpoint health");
  await shell.until(/reloaded TLS certificates/);

  await shell.type(placed("quoratectl backup fetch /var/backups/quorate backup.db"));
  await shell.type("kill $(jobs -p); wait");
  const restore = blocksOf("backups.md").find((block) => block.includes("restore")) ?? "";
  for (const machine of machines) {
    await shell.type(adapted(`mv /var/lib/quorate /var/lib/old\n${restore}`, machine));
  }
  await startMembers("quorate-2", 2);
  const read = placed(app).replace("SET app:greeting hello", "GET app:greeting");
  expect(await shell.type(read)).toMatch(/^hello$/m);
}, 300_000);
