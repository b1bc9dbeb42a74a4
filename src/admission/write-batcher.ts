// Group commit: the writes that arrive in one tick of the event loop become one entry of the log
// for each user, whichever connections they come from. An entry costs far more than a command in
// it.

import { type Caller, PassingMap } from "../base/index.ts";

/** Commands in one entry; others wait while they are executed. */
const commandsMax = 256;
/** Bytes of what they carry, at most. A command that is larger has an entry for itself. */
const entryBytesLimit = 1024 * 1024;

/** Made for each entry: whether a command must not share it with those before. */
export type Separation<Command> = () => (command: Command, before: readonly Command[]) => boolean;

/** What the batcher needs to know of a protocol's commands. */
export interface BatchRules<Command, Reply> {
  /**
   * Executes them in one entry and resolves with a reply for each. `onSome` may be told of all that
   * are there so far. `isContinued` when commands of the next entry must come after them.
   */
  readonly execute: (
    caller: Caller,
    commands: readonly Command[],
    onSome: (replies: readonly Reply[]) => void,
    isContinued: boolean,
  ) => Promise<readonly Reply[]>;
  readonly bytesOf: (command: Command) => number;
  /** Whether it must stand in one entry with the command before it, however large that gets. */
  readonly isJoined?: ((command: Command) => boolean) | undefined;
  readonly makeSeparation?: Separation<Command> | undefined;
  /**
   * Whether an entry of these commands is executed before one that is sent behind it. On its way to
   * a leader elsewhere it may get lost, and be sent again when the next one is executed already.
   */
  readonly isInOrder: (commands: readonly Command[]) => boolean;
}

/**
 * Called with the replies to the commands from `at` on, with some of them perhaps a second time. It
 * has had those to all commands before.
 */
export type OnReplies<Reply> = (at: number, replies: readonly Reply[]) => void;

/** Who waits for the replies to the commands [from, to) of an entry. */
interface Waiter<Reply> {
  readonly from: number;
  readonly to: number;
  /** Called with the first replies while others are still to come. */
  readonly onSome: ((replies: readonly Reply[]) => void) | undefined;
  readonly resolve: (replies: readonly Reply[]) => void;
  readonly reject: (error: Error) => void;
}

class Entry<Command, Reply> {
  readonly caller: Caller;
  readonly commands: Command[] = [];
  isContinued = false;
  /** In the order of their commands. */
  readonly #waiters: Waiter<Reply>[] = [];
  #answered = 0;
  readonly #rules: BatchRules<Command, Reply>;
  readonly #bytesMax: number;
  readonly #isSeparate: ReturnType<Separation<Command>> | undefined;
  #bytes = 0;

  constructor(caller: Caller, rules: BatchRules<Command, Reply>, bytesMax: number) {
    this.caller = caller;
    this.#rules = rules;
    this.#bytesMax = bytesMax;
    this.#isSeparate = rules.makeSeparation?.();
  }

  /** False when the command belongs into the next entry. The first one is always taken. */
  take(command: Command): boolean {
    const { commands } = this;
    const bytes = this.#bytes + this.#rules.bytesOf(command);
    const isSeparate = this.#isSeparate?.(command, commands) === true;
    if (
      commands.length > 0 &&
      (isSeparate || commands.length >= commandsMax || bytes > this.#bytesMax) &&
      this.#rules.isJoined?.(command) !== true
    ) {
      return false;
    }
    commands.push(command);
    this.#bytes = bytes;
    return true;
  }

  /** Takes commands from `at` on, and returns how many. */
  takeAll(commands: readonly Command[], at: number): number {
    let next = at;
    while (next < commands.length && this.take(commands[next] as Command)) {
      next++;
    }
    return next - at;
  }

  /** Takes back the commands from `from` on if they may stand in any entry. */
  truncate(from: number): boolean {
    const isFree = this.#isSeparate === undefined;
    if (isFree) {
      this.commands.length = from;
    }
    return isFree;
  }

  /** To be asked for in the order of the commands. */
  repliesTo(from: number, to: number, onSome: Waiter<Reply>["onSome"]): Promise<readonly Reply[]> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ from, to, onSome, resolve, reject });
    });
  }

  execute(): void {
    const answer = (replies: readonly Reply[]): void => this.#answer(replies);
    const { caller, commands, isContinued } = this;
    this.#rules.execute(caller, commands, answer, isContinued).then(answer, (error: Error) => {
      for (const { reject } of this.#waiters.slice(this.#answered)) {
        reject(error);
      }
    });
  }

  /** A waiter whose commands are all executed need not wait for those of others. */
  #answer(replies: readonly Reply[]): void {
    for (; this.#answered < this.#waiters.length; this.#answered++) {
      const { from, to, onSome, resolve } = this.#waiters[this.#answered] as Waiter<Reply>;
      if (from >= replies.length) {
        return;
      }
      const own = replies.slice(from, to);
      if (to > replies.length) {
        onSome?.(own);
        return;
      }
      resolve(own);
    }
  }
}

export class WriteBatcher<Command, Reply> {
  readonly #rules: BatchRules<Command, Reply>;
  readonly #soon: (callback: () => void) => void;
  readonly #entryBytesMax: number;
  /** By user. A connection waits for its writes before it logs in as another one. */
  readonly #open = new PassingMap<string, Entry<Command, Reply>>();

  /**
   * `soon` calls back when the current events have been handled. Entries stay well below
   * `requestBytesMax`, so that commands are not refused for being many.
   */
  constructor(
    rules: BatchRules<Command, Reply>,
    soon: (callback: () => void) => void,
    requestBytesMax: number,
  ) {
    this.#rules = rules;
    this.#soon = soon;
    this.#entryBytesMax = Math.min(entryBytesLimit, requestBytesMax / 2);
  }

  /**
   * Resolves with a reply for each command. Those of one call are executed in order. `onReplies`
   * gets them earlier.
   */
  add(
    caller: Caller,
    commands: readonly Command[],
    onReplies?: OnReplies<Reply>,
  ): Promise<readonly Reply[]> {
    if ((this.#open.get(caller.user)?.commands.length ?? 0) + commands.length > commandsMax) {
      // In an entry of their own they mostly stay together.
      this.#close(caller);
    }
    let entry = this.#entryFor(caller);
    let from = entry.commands.length;
    let to = from + entry.takeAll(commands, 0);
    const isSplit = from > 0 && to - from < commands.length;
    if (isSplit && (to === from || entry.truncate(from))) {
      // They may fit into an entry of their own.
      this.#close(caller);
      entry = this.#entryFor(caller);
      from = 0;
      to = entry.takeAll(commands, 0);
    }
    if (to - from < commands.length) {
      return this.#addInParts(caller, commands, entry, from, onReplies);
    }
    // The usual case; a client that writes one command after the other needs no more.
    const onSome = onReplies && ((replies: readonly Reply[]) => onReplies(0, replies));
    return entry.repliesTo(from, to, onSome);
  }

  /** The first commands stand in `first` from `from` on. */
  async #addInParts(
    caller: Caller,
    commands: readonly Command[],
    first: Entry<Command, Reply>,
    from: number,
    onReplies: OnReplies<Reply> | undefined,
  ): Promise<readonly Reply[]> {
    const parts: Promise<readonly Reply[]>[] = [];
    let told = 0;
    const wait = (entry: Entry<Command, Reply>, start: number, at: number): void => {
      const onSome = (replies: readonly Reply[]): void => {
        // The outcome of those before may still be unknown.
        if (at <= told) {
          told = at + replies.length;
          onReplies?.(at, replies);
        }
      };
      const part = entry.repliesTo(start, entry.commands.length, onSome);
      parts.push(part);
      void part.then(onSome, () => undefined);
    };
    wait(first, from, 0);
    first.isContinued = true;
    let last = first;
    for (let next = first.commands.length - from; next < commands.length;) {
      this.#close(caller);
      if (!this.#rules.isInOrder(last.commands)) {
        await parts.at(-1);
      }
      const entry = this.#entryFor(caller);
      const start = entry.commands.length;
      const count = entry.takeAll(commands, next);
      if (count > 0) {
        wait(entry, start, next);
        last = entry;
      }
      next += count;
      entry.isContinued = next < commands.length;
    }
    // With those before it: if they are refused (executor/pause.ts), a later one might not be.
    this.#close(caller);
    return (await Promise.all(parts)).flat();
  }

  #entryFor(caller: Caller): Entry<Command, Reply> {
    const open = this.#open.get(caller.user);
    const { authRevision, accessKeyId } = caller;
    if (open?.caller.authRevision === authRevision && open.caller.accessKeyId === accessKeyId) {
      return open;
    }
    this.#close(caller);
    const entry = new Entry(caller, this.#rules, this.#entryBytesMax);
    this.#open.set(caller.user, entry);
    this.#soon(() => {
      if (this.#open.get(caller.user) === entry) {
        this.#close(caller);
      }
    });
    return entry;
  }

  /** What `caller` adds next comes behind all that other users have added. */
  closeOthers(caller: Caller): void {
    for (const entry of this.#open.values()) {
      if (entry.caller.user !== caller.user) {
        this.#close(entry.caller);
      }
    }
  }

  #close({ user }: Caller): void {
    this.#open.get(user)?.execute();
    this.#open.delete(user);
  }
}
