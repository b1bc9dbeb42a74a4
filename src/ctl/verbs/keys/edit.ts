// edit opens a value in the user's editor and writes it back, unless it has changed in the
// meantime. The edited text stays in its file until the cluster has it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  textFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import { withConflict } from "../../output/merge.ts";
import { bytesOf } from "../../terminal/raw-text.ts";
import { sameValue, showDiff } from "../../output/show-diff.ts";
import { boolFlag, type Verb, valueFlag } from "../../command-line/verb.ts";
import { isText, visible } from "../../output/visible.ts";
import { withRedis } from "../redis/access.ts";
import { type EditedKey, etcdKey, redisKey, type Version } from "./edited-key.ts";

const noBytes = new Uint8Array(0);

function keyOf(argv: Arguments): Uint8Array {
  const [text, ...rest] = positionals(argv);
  if (text === undefined || rest.length > 0) {
    throw new CommandError(exitCodes.badArguments, "edit needs one argument: the key");
  }
  return bytesOf(text);
}

async function edit(context: Context, argv: Arguments, edited: EditedKey): Promise<void> {
  const { key } = edited;
  const seen = await edited.read();
  const value = seen?.value ?? noBytes;
  if (!isText(value) && !isSet(argv, "binary")) {
    throw new CommandError(
      exitCodes.invalidInput,
      `the value of ${visible(key)} is no text`,
      "--binary edits it all the same; get --print-value-only and put work on files",
    );
  }
  const directory = await mkdtemp(join(tmpdir(), "quoratectl-edit-"));
  const path = join(directory, fileName(key, value, textFlag(argv, "extension")));
  const session = new EditSession(context, edited, path, editorOf(context, argv));
  if (await session.run(seen)) {
    await rm(directory, { recursive: true, force: true });
  }
}

const fileNameLengthMax = 100;

/** With an extension, so that the editor recognises the syntax. */
function fileName(key: Uint8Array, value: Uint8Array, extension: string): string {
  const name = basename(visible(key))
    .replaceAll(/[^\w.-]/g, "_")
    .slice(-fileNameLengthMax)
    .replace(/^\.*$/, "value");
  const guessed = isJson(value) && !name.includes(".") ? "json" : "";
  const end = extension || guessed;
  return end === "" || name.endsWith(`.${end}`) ? name : `${name}.${end}`;
}

function editorOf(context: Context, argv: Arguments): string {
  const { environment } = context;
  return textFlag(argv, "editor") || environment["VISUAL"] || environment["EDITOR"] || "vi";
}

function isJson(value: Uint8Array): boolean {
  const text = Buffer.from(value).toString().trim();
  if (!/^[[{]/.test(text)) {
    return false;
  }
  return jsonFault(text) === undefined;
}

function jsonFault(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return textOf(error);
  }
}

class EditSession {
  readonly #context: Context;
  readonly #edited: EditedKey;
  readonly #path: string;
  readonly #editor: string;

  constructor(context: Context, edited: EditedKey, path: string, editor: string) {
    this.#context = context;
    this.#edited = edited;
    this.#path = path;
    this.#editor = editor;
  }

  /** Resolves with whether the file is needed no more. */
  async run(first: Version | undefined): Promise<boolean> {
    const { io } = this.#context;
    let seen = first;
    await writeFile(this.#path, seen?.value ?? noBytes, { mode: 0o600 });
    for (;;) {
      await this.#openEditor();
      const typed = await this.#typed(seen);
      if (sameValue(typed, seen?.value ?? noBytes)) {
        io.line("nothing was changed");
        return true;
      }
      const fault = this.#faultOf(typed, seen);
      if (fault !== undefined) {
        if (!(await this.#asks(`${fault}\nEdit again? [Y/n] `, fault))) {
          return this.#leave();
        }
        continue;
      }
      if (await this.#write(typed)) {
        return true;
      }
      const now = await this.#edited.read();
      const name = visible(this.#edited.key);
      io.errorLine(`${name} was changed meanwhile, and was not overwritten:`);
      await showDiff(
        io,
        { name: `${name} as you opened it`, value: seen?.value },
        { name: `${name} now`, value: now?.value },
      );
      if (!(await this.#asks("Bring both together in the editor? [Y/n] ", undefined))) {
        return this.#leave();
      }
      await writeFile(this.#path, withConflict(typed, now?.value ?? noBytes, now?.label));
      seen = now;
    }
  }

  async #openEditor(): Promise<void> {
    const child = spawn("/bin/sh", ["-c", `${this.#editor} "$1"`, "sh", this.#path], {
      stdio: "inherit",
    });
    const [code] = (await once(child, "exit")) as [number | null];
    if (code !== 0) {
      throw new CommandError(
        exitCodes.error,
        `the editor ended with ${code ?? "a signal"}; nothing was written`,
        `your text is in ${this.#path}; --editor or $EDITOR names another editor`,
      );
    }
  }

  /** Removes the final newline that editors add, if the value had none. */
  async #typed(seen: Version | undefined): Promise<Uint8Array> {
    const typed = await readFile(this.#path);
    const before = seen?.value ?? noBytes;
    const adds = typed.at(-1) === 0x0a && typed.at(-2) !== 0x0a && before.at(-1) !== 0x0a;
    return adds ? typed.subarray(0, -1) : typed;
  }

  #faultOf(typed: Uint8Array, seen: Version | undefined): string | undefined {
    const text = Buffer.from(typed).toString();
    const marks = /^(?:<{7}|>{7}) .*/gm;
    const before: readonly string[] =
      Buffer.from(seen?.value ?? noBytes)
        .toString()
        .match(marks) ?? [];
    if (text.match(marks)?.some((line) => !before.includes(line)) === true) {
      return "The marks of a conflict are still in the text";
    }
    if (seen !== undefined && isJson(seen.value)) {
      const fault = jsonFault(text);
      return fault === undefined ? undefined : `The value was JSON and is no more: ${fault}`;
    }
    return undefined;
  }

  /** Resolves with whether it was written, and not changed by others before. */
  async #write(value: Uint8Array): Promise<boolean> {
    const report = await this.#edited.write(value).catch((error: unknown) => {
      if (error instanceof CommandError) {
        error.message += ` (your text is in ${this.#path})`;
      }
      throw error;
    });
    if (report !== undefined) {
      this.#context.io.line(report);
    }
    return report !== undefined;
  }

  /** Without a terminal, `fault` fails the command, and a conflict keeps the file. */
  async #asks(question: string, fault: string | undefined): Promise<boolean> {
    const { io } = this.#context;
    if (!io.terminal.isInteractive) {
      if (fault !== undefined) {
        throw new CommandError(exitCodes.invalidInput, fault, `your text is in ${this.#path}`);
      }
      return false;
    }
    io.errorWrite(question);
    return !/^n/i.test((await io.readLine()) ?? "n");
  }

  #leave(): never {
    throw new CommandError(exitCodes.error, "nothing was written", `your text is in ${this.#path}`);
  }
}

export const editVerbs: readonly Verb[] = [
  withRedis(
    {
      name: "edit",
      usage: "<key>",
      doc: "Edit a value in $EDITOR, without overwriting changes that others make meanwhile",
      examples: ["edit /app/config", "edit --editor='code --wait' /app/config"],
      flags: [
        valueFlag("editor", "Command to edit with", { default: "$VISUAL, $EDITOR or vi" }),
        valueFlag("extension", "File extension for the editor, such as yaml"),
        boolFlag("binary", "Edit a value even if it is not text"),
      ],
      run: (context, argv) => edit(context, argv, etcdKey(context.client, keyOf(argv))),
    },
    {
      flagNames: ["editor", "extension", "binary"],
      example: "edit --redis settings:7",
      run: (context, argv, database) => edit(context, argv, redisKey(database, keyOf(argv))),
    },
  ),
];
