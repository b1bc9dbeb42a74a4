// CLIENT PAUSE on one member: clients wait before their next command, or before their next write.
//
// The pause itself is in the replicated state. A member learns of it from the member that got the
// command, or else when the log refuses its next write. So no write passes, even on a member that
// was unreachable or has restarted.

import { type Clock, type Timer, utf8 } from "../../../base/index.ts";
import type { RedisCommand } from "../../../wire/index.ts";
import { clientPauseCommand, type PauseState } from "../commands/client-pause.ts";
import { errorReplyOf } from "../errors.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

/** Polls during a pause, in case the notification of its end is lost. */
const refreshIntervalMs = 1_000;

type Execute = (command: RedisCommand) => Promise<readonly Reply[]>;

export class Pause {
  /** The clients that wait for its end. */
  readonly clients = new Set<object>();
  /**
   * The number of the pause that proposals acknowledge. It rises only with a refusal: the pending
   * proposals are then refused too, and all are sent again in order.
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

  /** On shutdown. Waiting clients are never resumed. */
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

  /** Resolves when writes may go on; undefined if they may now. */
  forWrites(): Promise<void> | undefined {
    return this.isOn ? this.over() : undefined;
  }

  /** Resolves when the pause is over. */
  over(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
