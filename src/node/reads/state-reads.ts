// Serves reads of etcd's keys, leases, users and members.

import type { Caller } from "../../base/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";
import type { StateReader } from "../handle.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import type { LinearizableReads } from "./linearizable-reads.ts";
import { StateReaders } from "./state-reader.ts";

interface StateReadsParts extends Pick<Environment, "lifecycle"> {
  readonly driver: Pick<RaftDriver, "availableTime">;
  readonly machine: Pick<StateMachine, "state" | "read">;
}

export class StateReads {
  readonly #parts: StateReadsParts;
  readonly #linearizable: Pick<LinearizableReads, "read">;
  #readers: StateReaders;

  constructor(parts: StateReadsParts, linearizable: Pick<LinearizableReads, "read">) {
    this.#parts = parts;
    this.#linearizable = linearizable;
    this.#readers = this.#makeReaders();
  }

  /** As `NodeHandle.read`. */
  read<T>(caller: Caller, linearizable: boolean, read: (state: StateReader) => T): T | Promise<T> {
    const { lifecycle, machine } = this.#parts;
    lifecycle.checkRunning();
    const readHere = (): T | Promise<T> => machine.read(() => read(this.#readers.of(caller)));
    return linearizable ? this.#linearizable.read("keys", readHere) : readHere();
  }

  stateReplaced(): void {
    this.#readers = this.#makeReaders();
  }

  #makeReaders(): StateReaders {
    const { machine, driver } = this.#parts;
    return new StateReaders(machine.state, driver.availableTime.nowMs);
  }
}
