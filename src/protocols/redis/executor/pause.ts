// CLIENT PAUSE on a member: clients wait before their next command, or before their next write.
//
// The pause itself is in the replicated state (commands/client-pause.ts). A member hears of it from
// the member that was asked, or else when the log refuses its next write. So no write passes, also
// on a member that was out of reach or has restarted.

import { type Clock, type Timer, utf8 } from "../../../base/index.ts";
import type { RedisCommand } from "../../../wire/index.ts";
import { clientPauseCommand, type PauseState } from "../commands/client-pause.ts";
import { errorReplyOf } from "../errors.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

/** During a pause, in case that the news of its end gets lost. */
const refreshIntervalMs = 1_000;

type Execute = (command: RedisCommand) => Promise<readonly Reply[]>;

export class Pause {
  /** Those that wait for its end. */
  readonly clients = new Set<object>();
  /**
   * What entries name. It rises only with a refusal: then those under way are refused too, and all
   * are sent again in their order.
   */
  heededNumber = 0;
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #execute: Execute;
  #number = 0;
  #untilMs = 0;
  #stopsReads = false;
  #timer: Timer | undefined;
  #isStopped = false;
  readonly #waiting: (() => void)[] = [];

  constructor(clock: Pick<Clock, "after" | "monotonicMs">, execute: Execute) {
    this.#clock = clock;
    this.#execute = execute;
  }

  begin(mode: "WRITE" | "ALL", durationMs: number): Promise<void> {
    return this.#send(mode, String(durationMs));
  }

  end(): Promise<void> {
    return this.#send("OFF");
  }

  /** Reads the replicated state. */
  refresh(): Promise<void> {
    return this.#send();
  }

  async #send(...words: readonly string[]): Promise<void> {
    const { name } = clientPauseCommand;
    const [reply] = await this.#execute({ databaseIndex: 0, name, args: words.map(utf8) });
    if (reply instanceof ErrorReply) {
      throw reply;
    }
    this.#adopt(reply as PauseState);
  }

  /** The log has refused an entry. */
  heed(state: PauseState): void {
    this.#adopt(state);
    [this.heededNumber] = state;
  }

  #adopt([number, leftMs, stopsReads]: PauseState): void {
    if (number > this.#number) {
      this.#number = number;
      this.#untilMs = this.#clock.monotonicMs() + leftMs;
      this.#stopsReads = stopsReads === 1;
      this.#timer?.cancel();
      this.#waitForEnd();
    }
  }

  #waitForEnd(): void {
    const leftMs = Math.ceil(this.#untilMs - this.#clock.monotonicMs());
    if (leftMs <= 0) {
      this.#timer = undefined;
      this.clients.clear();
      this.#waiting.splice(0).forEach((resume) => resume());
      return;
    }
    this.#timer = this.#clock.after(Math.min(leftMs, refreshIntervalMs), () => {
      this.#waitForEnd();
      if (this.isOn) {
        this.refresh().catch(errorReplyOf);
      }
    });
    if (this.#isStopped) {
      this.#timer.cancel();
    }
  }

  /** The member stops. Who waits is never resumed. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get isOn(): boolean {
    return this.#timer !== undefined;
  }

  stops(isWrite: boolean): boolean {
    return this.isOn && (this.#stopsReads || isWrite);
  }

  /** Resolves when writes may go on; undefined for now. */
  forWrites(): Promise<void> | undefined {
    return this.isOn ? this.over() : undefined;
  }

  /** Resolves when the pause is over. */
  over(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
