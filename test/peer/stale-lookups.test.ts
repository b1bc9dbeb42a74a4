// Names of members while DNS is slow or down.

import { promises as dns } from "node:dns";
import { once } from "node:events";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { tcpTransport, withStaleAnswers } from "../../src/peer/index.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const failure = (code: string): Error => Object.assign(new Error(code), { code });

it("takes new answers, outlasts failures, and forgets a name that does not exist", async () => {
  const answers = ["EAI_AGAIN", "a", "b", "EAI_AGAIN", "ENOTFOUND", "EAI_AGAIN"];
  const lookUp = withStaleAnswers(() => {
    const answer = answers.shift() as string;
    return answer.startsWith("E") ? Promise.reject(failure(answer)) : Promise.resolve(answer);
  });
  const got: string[] = [];
  while (answers.length > 0) {
    got.push(await lookUp("name").catch(({ message }: Error) => message));
  }
  expect(got).toEqual(["EAI_AGAIN", "a", "b", "b", "ENOTFOUND", "EAI_AGAIN"]);
});

it("has one slow lookup under way, whose answer serves those who come later", async () => {
  vi.useFakeTimers();
  let count = 0;
  const lookUp = withStaleAnswers(
    () => new Promise<number>((resolve) => setTimeout(resolve, 4_500, ++count)),
  );
  let inTime = "";
  for (let second = 0; second < 12; second++) {
    let answer = "-";
    void lookUp("name").then((found) => (answer = String(found)));
    await vi.advanceTimersByTimeAsync(1_000);
    inTime += answer;
  }
  expect(inTime).toBe("----11111122");
});

it("a member is reached again by its name while DNS is down", async () => {
  const listener = await tcpTransport.listen("http://127.0.0.1:0", (socket) => socket.destroy());
  onTestFinished(() => listener.close());
  const lookup = vi
    .spyOn(dns, "lookup")
    .mockResolvedValueOnce([{ address: "127.0.0.1", family: 4 }] as never)
    .mockRejectedValue(failure("EAI_AGAIN"));
  for (let round = 0; round < 2; round++) {
    const socket = tcpTransport.connect(`http://localhost:${listener.port}`, () => undefined);
    await once(socket, "connect");
    socket.destroy();
  }
  expect(lookup).toHaveBeenCalledTimes(2);
});
