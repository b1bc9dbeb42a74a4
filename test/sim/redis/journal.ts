// A long string to which clients append notes. It is stored in chunks, few of them in memory. What
// was acknowledged stays where the answer said, and no note is there twice.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import { type Call, type RedisClient, untilAnswered } from "./client.ts";

const key = "journal";
const notesMax = 60;
const noteBytesMin = 100;

/** Unlike all others, and without the last character of one. */
interface Note {
  readonly text: string;
  readonly call: Call;
}

export class Journal {
  readonly #marks: Marks;
  readonly #notes: Note[] = [];

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  async play(client: RedisClient): Promise<void> {
    const { rng } = client;
    const known = this.#notes.filter(({ call }) => call.isAnswered);
    const note = known[rng.below(2 * known.length + 1)];
    if (note !== undefined) {
      await this.#read(client, note);
    } else if (this.#notes.length < notesMax) {
      const text = `${this.#notes.length}${".".repeat(noteBytesMin + rng.below(1500))};`;
      const { call, done } = client.run(0, `APPEND ${key} ${text}`);
      this.#notes.push({ text, call });
      await done;
    }
  }

  async #read(client: RedisClient, { text, call }: Note): Promise<void> {
    const end = call.replies?.[0] as number;
    const read = client.run(0, `GETRANGE ${key} ${end - text.length} ${end - 1}`);
    await read.done;
    if (read.call.replies !== undefined) {
      demand(read.call.replies[0] === text, () => `the note that ended at ${end} is not there`);
      this.#marks.hit("redis note read");
    }
  }

  async settle(client: RedisClient): Promise<void> {
    const { replies } = await untilAnswered(client, 0, `GET ${key}`);
    const journal = String(replies?.[0] ?? "");
    const found = journal.split(";").slice(0, -1);
    demand(new Set(found).size === found.length, "a note is in the journal twice");
    const written = new Set(this.#notes.map(({ text }) => text.slice(0, -1)));
    demand(
      found.every((text) => written.has(text)),
      "the journal has what nobody wrote",
    );
    for (const { text, call } of this.#notes) {
      const end = call.isAnswered ? (call.replies?.[0] as number) : undefined;
      demand(
        end === undefined || journal.slice(end - text.length, end) === text,
        () => `the note that ended at ${end} is lost`,
      );
    }
  }
}
