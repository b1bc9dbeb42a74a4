import { connect, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { PipelineFlowControl, RequestThrottle } from "../../../src/net/listener/index.ts";
import { WriteBatcher } from "../../../src/admission/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { ManualClock } from "../../protocols/etcd/harness.ts";

function makeWorld() {
  const due: (() => void)[] = [];
  const clock = new ManualClock();
  const flow = new PipelineFlowControl({
    after: (delayMs, callback) => clock.after(delayMs, callback),
    soon: (callback) => void due.push(callback),
  });
  const backlog = flow.writeBacklog;
  const woken: string[] = [];
  const write = (name: string, mebibytes: number) => {
    const writer = new RequestThrottle(flow, () => woken.push(name));
    let settle = (_isDone: boolean): void => undefined;
    const answered = new Promise<void>((resolve, reject) => {
      settle = (isDone) => (isDone ? resolve() : reject(new Error("timed out")));
    });
    writer.countWrites(mebibytes * 2 ** 20, answered);
    return { writer, end: (isDone = true) => setImmediate(settle(isDone)) };
  };
  const turn = (): void => due.splice(0).forEach((callback) => callback());
  return { backlog, clock, woken, write, turn };
}

it("holds nobody back while there is capacity", async () => {
  const { writer, end } = makeWorld().write("a", 7);
  expect(writer.isThrottled).toBe(false);
  await end();
  expect(writer.isThrottled).toBe(false);
});

it("gives turns in order, and goes on when a client sends nothing or a write fails", async () => {
  const { backlog, woken, write, turn } = makeWorld();
  const slow = write("slow", 8);
  for (const name of ["a", "b", "c"]) {
    await write(name, 4).end();
  }
  turn();
  expect(woken).toEqual([]);
  await slow.end(false);
  turn();
  expect(woken).toEqual(["a", "b"]);
  [1, 2, 3].forEach(turn);
  expect(woken).toEqual(["a", "b", "c", "slow"]);
  expect([backlog.admits(), slow.writer.isThrottled]).toEqual([true, false]);
});

it("does not let new connections keep a client waiting", async () => {
  const { clock, woken, write, turn } = makeWorld();
  write("slow", 8);
  await write("a", 1).end();
  clock.advance(1);
  await write("new", 1).end();
  clock.advance(4_999);
  turn();
  expect(woken).toEqual(["a"]);
});

/** Each write waits until its function in the list is called. */
function holdWrites(): (() => void)[] {
  type Writes = WriteBatcher<unknown, unknown>;
  const add: Writes["add"] = Reflect.get(WriteBatcher.prototype, "add");
  const held: (() => void)[] = [];
  const spy = vi.spyOn(WriteBatcher.prototype, "add");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: Writes, ...call) {
    await new Promise<void>((resolve) => held.push(resolve));
    return add.apply(this, call);
  });
  return held;
}

function ask(socket: Socket, request: string): Promise<string> {
  socket.write(request);
  return new Promise((resolve) => socket.once("data", (chunk) => resolve(String(chunk))));
}

it.each([
  ["Redis", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$", "+OK\r\n"],
  ["Memcached", "set k 0 0 ", "STORED\r\n"],
])("%s: after a large write a client waits for room, and others do not", async (_, head, done) => {
  await using node = await startNode({ memory: true });
  const open = (): Socket => {
    const socket = connect(Number(new URL(node.clientUrl).port), "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    return socket.on("error", () => undefined);
  };
  const set = (socket: Socket, sizeBytes: number) =>
    ask(socket, `${head}${sizeBytes}\r\n${"v".repeat(sizeBytes)}\r\n`);
  const held = holdWrites();
  const untilHeld = (count: number) =>
    expect.poll(() => held.length, { timeout: 20_000 }).toBe(count);
  // Half of these are so large that they have taken turns to arrive, too.
  const backlog = Array.from({ length: 90 }, (_, at) => set(open(), at % 2 ? 50_000 : 150_000));
  await untilHeld(90);
  const setPastBacklog = async (socket: Socket, sizeBytes: number): Promise<void> => {
    const answer = set(socket, sizeBytes);
    await untilHeld(91);
    held.pop()?.();
    expect(await answer).toBe(done);
  };
  const [large, small] = [open(), open()];
  await setPastBacklog(large, 20_000);
  const unread = set(large, 20_000);
  await setPastBacklog(small, 10);
  await setPastBacklog(small, 10);
  held.splice(0).forEach((release) => release());
  await untilHeld(1);
  held.pop()?.();
  expect(new Set(await Promise.all([...backlog, unread]))).toEqual(new Set([done]));
});
