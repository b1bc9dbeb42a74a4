// Password hashes by bcrypt, in a thread of its own. A hash takes about 60 ms of CPU time. On the
// main thread this would stop the event loop, and in libuv's pool it would delay writes to the
// disk. The thread computes one hash at a time and its queue is limited, so a flood of logins takes
// at most one core.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Worker } from "node:worker_threads";
import { QuorateError } from "../../base/index.ts";

/** @limit all: Password checks that wait on a member. Logins get `too many requests`. */
const waitingMax = 64;
/** 2^10 rounds, as in etcd. */
export const bcryptCostDefault = 10;
/** bcrypt looks at no more. */
export const passwordBytesMax = 72;
/** Long enough for V8 to compile the loop, and a quarter of a usual hash. */
const warmUpCost = 8;

export interface PasswordHasher {
  /** The bcrypt hash of a password of 1 to 72 bytes, as text. Rejects with tooManyRequests. */
  hash(password: string): Promise<string>;
  /** `isWanted` is asked before the work begins; nobody waits for the answer when it is false. */
  compare(password: string, hash: string, isWanted: () => boolean): Promise<boolean>;
  /**
   * Starts the thread and has its code compiled, which would double the time of the first login.
   * Does nothing when the thread is there. Never fails.
   */
  warmUp(): void;
  close(): void;
}

type Work =
  | { readonly kind: "hash"; readonly password: string; readonly cost: number }
  | { readonly kind: "compare"; readonly password: string; readonly hash: string };

interface Job {
  readonly work: Work;
  readonly isWanted: () => boolean;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** The worker's program. It is text because a module of its own would have to be found by path. */
const program = `
const { parentPort, workerData } = require("node:worker_threads");
const bcryptModule = { exports: {} };
const load = require("node:vm").compileFunction(workerData.text, ["module", "exports", "require"]);
load(bcryptModule, bcryptModule.exports, require("node:module").createRequire(workerData.path));
const bcrypt = bcryptModule.exports;
parentPort.on("message", ({ kind, password, hash, cost }) => {
  try {
    const value =
      kind === "hash" ? bcrypt.hashSync(password, cost) : bcrypt.compareSync(password, hash);
    parentPort.postMessage(value);
  } catch {
    parentPort.postMessage(false);
  }
});
`;

interface LibraryFile {
  readonly path: string;
  readonly text: string;
}

let bcryptFile: LibraryFile | undefined;

/** Reads it once. */
export function readBcryptFile(): LibraryFile {
  if (bcryptFile === undefined) {
    const path = createRequire(import.meta.url).resolve("bcryptjs");
    bcryptFile = { path, text: readFileSync(path, "utf8") };
  }
  return bcryptFile;
}

export class BcryptHasher implements PasswordHasher {
  readonly #cost: number;
  readonly #waiting: Job[] = [];
  #worker: Worker | undefined;
  #running: Job | undefined;

  /** `cost` is 4 to 31: 2^cost rounds. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  async hash(password: string): Promise<string> {
    const work = { kind: "hash", password, cost: this.#cost } as const;
    const value = await this.#add(work, () => true);
    if (typeof value !== "string") {
      throw new Error("the password could not be hashed");
    }
    return value;
  }

  async compare(password: string, hash: string, isWanted: () => boolean): Promise<boolean> {
    return (await this.#add({ kind: "compare", password, hash }, isWanted)) === true;
  }

  warmUp(): void {
    if (this.#worker === undefined) {
      const work = { kind: "hash", password: "none", cost: warmUpCost } as const;
      this.#add(work, () => true).catch(() => undefined);
    }
  }

  close(): void {
    this.#failAll(new QuorateError("stopped"));
    void this.#worker?.terminate();
    this.#worker = undefined;
  }

  #add(work: Work, isWanted: () => boolean): Promise<unknown> {
    if (this.#waiting.length >= waitingMax) {
      return Promise.reject(new QuorateError("tooManyRequests"));
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ work, isWanted, resolve, reject });
      this.#next();
    });
  }

  #next(): void {
    while (this.#running === undefined) {
      const job = this.#waiting.shift();
      if (job === undefined) {
        return;
      }
      if (job.isWanted()) {
        this.#running = job;
        this.#worker ??= this.#start();
        this.#worker.postMessage(job.work);
      } else {
        job.reject(new QuorateError("requestCanceled"));
      }
    }
  }

  #start(): Worker {
    const worker = new Worker(program, { eval: true, workerData: readBcryptFile() });
    // It holds no process: whoever waits for a hash has a connection open.
    worker.unref();
    worker.on("message", (value: unknown) => {
      const job = this.#running;
      this.#running = undefined;
      job?.resolve(value);
      this.#next();
    });
    worker.on("error", (error: Error) => {
      this.#worker = undefined;
      this.#failAll(error);
    });
    return worker;
  }

  #failAll(error: Error): void {
    const jobs = [...(this.#running === undefined ? [] : [this.#running]), ...this.#waiting];
    this.#running = undefined;
    this.#waiting.length = 0;
    for (const job of jobs) {
      job.reject(error);
    }
  }
}
