// Serves reads of the data store: checks permissions, waits until the state and its clock are
// current, and keeps a bug in a read from stopping the member.

import { type CommandResult, isOfThisMember, readTogether } from "../../state/apply/index.ts";
import type { AuthReader } from "../../state/auth/index.ts";
import { type Caller, InternalError, permit, type Revision } from "../../base/index.ts";
import type { KeyRange } from "../../state/mvcc/contract.ts";
import type { PinnedReader, ReadSteps } from "../../state/records/contract.ts";
import { ClockBehind, type DataReader, type ExpiryHorizon } from "../../state/keyspace/index.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";
import type { DataMaintainer } from "../expiry/data-maintainer.ts";
import type { DataRead, DataReads, NodeHandle, OpenRead } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { ChunkedReads, type PinnedRead } from "./chunked-reads.ts";
import { ClockRefresh } from "../expiry/clock-refresh.ts";

function permitRanges(auth: AuthReader, caller: Caller, ranges: readonly KeyRange[]): void {
  if (auth.enabled) {
    permit(auth.checkLogin(caller));
    const renewed = auth.renewed(caller);
    ranges.forEach(({ key, rangeEnd }) => permit(auth.checkRead(renewed, key, rangeEnd)));
  }
}

type DataReadParts = Parts<"clock" | "machine" | "linearizable">;
type DataTime = Pick<DataMaintainer, "readMs" | "exchange">;

export class DataReadService implements DataReads {
  readonly horizon: ExpiryHorizon;
  readonly #parts: DataReadParts;
  readonly #time: DataTime;
  readonly #refresh: ClockRefresh;
  readonly #chunked: ChunkedReads;
  readonly #reportFault: NodeHandle["reportFault"];

  constructor(
    parts: DataReadParts,
    time: DataTime,
    probeLog: () => Promise<CommandResult>,
    reportFault: NodeHandle["reportFault"],
  ) {
    const { clock, machine, linearizable } = parts;
    this.#parts = parts;
    this.#time = time;
    this.#reportFault = reportFault;
    this.horizon = time.exchange.horizon;
    this.#refresh = new ClockRefresh(probeLog);
    const node = {
      machine,
      get isStopped() {
        return linearizable.isStopped;
      },
    };
    this.#chunked = new ChunkedReads(node, clock, this.#guard);
  }

  get revision(): Revision {
    return this.#parts.machine.state.data.revision;
  }

  get casOffset(): number {
    return this.#parts.machine.state.bumps.casOffset;
  }

  current(caller: Caller, { key, rangeEnd }: KeyRange): DataReader | undefined {
    const { auth, data } = this.#parts.machine.state;
    const mayRead = auth.checkRead(caller, key, rangeEnd) === undefined;
    return mayRead && this.#parts.linearizable.begin() ? data : undefined;
  }

  read<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    linearizable: boolean,
    read: DataRead<T>,
    isOfOneKey = false,
  ): T | Promise<T> {
    // A key's page names its block, so a dry run would find nothing to load with them.
    let plainRuns = isOfOneKey ? 2 : 0;
    let horizon = linearizable ? this.horizon : undefined;
    const permitted = ({ auth, data }: ReplicatedState): T | Promise<T> => {
      permitRanges(auth, caller, ranges);
      try {
        return plainRuns-- > 0
          ? read(data, this.#time.readMs, horizon)
          : readTogether(data, (reader) => read(reader, this.#time.readMs, horizon));
      } catch (error) {
        if (error instanceof ClockBehind) {
          horizon = undefined;
          return this.#refresh.wait().then(readHere);
        }
        throw this.#failureOf(error);
      }
    };
    const { machine } = this.#parts;
    const readHere = (): T | Promise<T> => machine.read(permitted) as T | Promise<T>;
    return linearizable ? this.#parts.linearizable.read("data", readHere) : readHere();
  }

  async readInChunks<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    elementCount: number,
    begin: DataRead<(pinned: PinnedReader) => ReadSteps<T>>,
  ): Promise<T> {
    // Keys that expire while it runs do not concern it.
    const horizonMs = this.horizon();
    let horizon: ExpiryHorizon | undefined = () => horizonMs;
    const pin = ({ auth, data }: ReplicatedState): PinnedRead<T> => {
      permitRanges(auth, caller, ranges);
      const { readMs } = this.#time;
      const stepsOf = this.#guard(() =>
        readTogether(data, (reader) => begin(reader, readMs, horizon)),
      );
      const pinned = data.pin();
      return { store: data, pinned, steps: stepsOf(pinned) };
    };
    const { linearizable, machine } = this.#parts;
    const start = () => linearizable.read("data", () => machine.read(pin));
    try {
      return await this.#chunked.run(elementCount, start);
    } catch (error) {
      if (!(error instanceof ClockBehind)) {
        throw error;
      }
      horizon = undefined;
      await this.#refresh.wait();
      return this.#chunked.run(elementCount, start);
    }
  }

  async openRead(
    caller: Caller,
    ranges: readonly KeyRange[],
    stepsOf: (pinned: PinnedReader) => ReadSteps<void>,
  ): Promise<OpenRead> {
    const open = ({ auth, data }: ReplicatedState): OpenRead => {
      permitRanges(auth, caller, ranges);
      const pinned = data.pin();
      return this.#chunked.open({ store: data, pinned, steps: stepsOf(pinned) });
    };
    const { linearizable, machine } = this.#parts;
    return linearizable.read("data", () => machine.read(open));
  }

  readonly #guard = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw this.#failureOf(error);
    }
  };

  #failureOf(error: unknown): unknown {
    if (isOfThisMember(error) || error instanceof ClockBehind) {
      return error;
    }
    // As with writes, a bug fails only the request that hit it.
    this.#reportFault("read", error);
    return new InternalError("a read has failed", { cause: error });
  }
}
