// Clients that others wrote, each in a program as its users write it, on the port that all
// protocols share; and libmemcached's check of all that a server must answer.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { available, run } from "../../support/programs.ts";

let node: EmbeddedNode;
let port = "";

beforeAll(async () => {
  node = await startNode({ memory: true });
  ({ port } = new URL(node.clientUrl));
});

afterAll(async () => {
  await node.close();
});

const programOf = (name: string): string =>
  fileURLToPath(new URL(`clients/${name}`, import.meta.url));

test("memjs.js", async () => {
  expect(JSON.parse(await run(process.execPath, programOf("memjs.js"), port))).toEqual({
    greeting: "hello",
    missing: null,
    visits: 15,
    added: false,
    replaced: true,
    appended: [true, "bye!"],
    deleted: true,
  });
});

test("pymemcache", async () => {
  // Debian's own, whatever other Python stands first in the path.
  const python = "/usr/bin/python3";
  if (available(python, "-c", "import pymemcache")) {
    expect(JSON.parse(await run(python, programOf("application.py"), port))).toEqual({
      user: { name: "Manish", age: 25 },
      many: [[], { a: "3", b: "2" }],
      swapped: [true, false],
      visits: 10,
      added: false,
      deleted: [true, "gone"],
      touched: true,
      items: expect.any(Number),
    });
  }
});

test("memccapable", async () => {
  if (available("which", "memccapable")) {
    const output = await run("memccapable", "-h", "127.0.0.1", "-p", port);
    expect(output.split("[pass]").length - 1).toBe(54);
  }
});
