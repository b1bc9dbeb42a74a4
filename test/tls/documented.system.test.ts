// docs/tls.md, typed as it stands: its commands in one shell, its program in a file. Only the ports
// are others, so that no other server is in the way.

import { execFile, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { freePorts } from "../support/ports.ts";
import { withTimeout } from "../support/processes.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const run = promisify(execFile);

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
    mkdirSync(join(this.folder, "node_modules"));
    symlinkSync(root, join(this.folder, "node_modules", "quorate"));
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

let shell: Shell;
let blocks: readonly string[] = [];
beforeAll(async () => {
  const page = readFileSync(join(root, "docs/tls.md"), "utf8");
  const ports = await freePorts(6);
  const chosen = new Map(
    ["2379", "2380", "22379", "22380", "32379", "32380"].map((port, i) => [port, ports[i]]),
  );
  blocks = [...page.matchAll(/^```(?:sh|js)\n([\s\S]*?)^```$/gm)].map(([, text = ""]) =>
    text.replaceAll(/\b[23]?23(?:79|80)\b/g, (port) => String(chosen.get(port))),
  );
  shell = new Shell();
});
afterAll(() => shell?.end());

it("gives a cluster of three with certificates, users and a renewal", async () => {
  const [certificates, members, clients, program, users, renewal, ...rest] = blocks as string[];
  expect(rest).toEqual([]);
  await shell.type(certificates ?? "");
  expect(statSync(join(shell.folder, "certs/members-ca.key")).mode & 0o777).toBe(0o600);
  await shell.type(members ?? "");
  await shell.until(/ready to serve client requests/, 0, 3);
  const health = await shell.type(clients ?? "");
  expect(health.match(/is healthy/g)).toHaveLength(3);
  // Nobody is warned of a store that only known certificates can reach.
  expect(health).not.toContain("there are no users");

  writeFileSync(join(shell.folder, "example.mjs"), program ?? "");
  const printed = await run(process.execPath, ["example.mjs"], { cwd: shell.folder });
  expect(printed).toEqual({ stdout: "hello\n", stderr: "" });

  await shell.type(users ?? "");
  await shell.type("quoratectl certs client nobody");
  const refused = await shell.type(
    "ETCDCTL_CERT=certs/client-nobody.crt ETCDCTL_KEY=certs/client-nobody.key etcdctl get a || true",
  );
  expect(refused).toContain("permission denied");

  await shell.type(renewal ?? "");
  await shell.type("quoratectl get greeting");
  await shell.until(/reloaded TLS certificates/);
}, 180_000);
