// Encrypts backups to the keys of age (https://age-encryption.org), and decrypts them.

import { readFile } from "node:fs/promises";
import { decodeTextFile } from "../../base/text/text-file.ts";
import { type Arguments, textFlag } from "../command-line/context.ts";
import { CommandError, exitCodes, systemText, textOf } from "../command-line/failure.ts";
import { valueFlag, type VerbFlag } from "../command-line/verb.ts";

/** A stage of a pipeline. */
export type Cipher = (bytes: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

export interface Encryption {
  /** Of the names of its files. */
  readonly suffix: string;
  readonly encrypt: Cipher;
}

export const encryptedSuffix = ".age";

export const encryptToFlag: VerbFlag = valueFlag(
  "encrypt-to",
  "Public keys of age (age1...), separated by commas; any of them can decrypt",
);
export const identityFlag: VerbFlag = valueFlag(
  "identity",
  "File with the secret keys of age that decrypt the backup, as age-keygen writes it",
);

async function* unchanged(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* bytes;
}

export async function encryptionOf(argv: Arguments): Promise<Encryption> {
  // An empty one may be a variable that was not set.
  if (argv[encryptToFlag.name] === undefined) {
    return { suffix: "", encrypt: unchanged };
  }
  const { Encrypter } = await import("age-encryption");
  const encrypter = new Encrypter();
  try {
    const recipients = textFlag(argv, encryptToFlag.name).split(",");
    recipients.forEach((recipient) => encrypter.addRecipient(recipient.trim()));
  } catch {
    // The library's words would repeat a secret key that was given by mistake.
    const text = "--encrypt-to takes public keys of age, which begin with age1";
    throw new CommandError(exitCodes.badArguments, text, "age-keygen -y KEYFILE prints one");
  }
  return {
    suffix: encryptedSuffix,
    async *encrypt(bytes) {
      yield* await encrypter.encrypt(ReadableStream.from(bytes));
    },
  };
}

/** The result gives the cipher for a file by its name, and throws CommandError without a key. */
export async function decryptionOf(argv: Arguments): Promise<(name: string) => Cipher> {
  const path = textFlag(argv, identityFlag.name);
  const decrypter = path === "" ? undefined : await decrypterOf(path);
  return (name) => {
    if (!name.endsWith(encryptedSuffix)) {
      return unchanged;
    }
    if (decrypter === undefined) {
      throw new CommandError(exitCodes.badArguments, `${name} is encrypted`, "give --identity");
    }
    return async function* (bytes) {
      yield* await decrypter.decrypt(ReadableStream.from(bytes)).catch((error: unknown) => {
        const text = `${name} is damaged, or encrypted to another key: ${textOf(error)}`;
        throw new CommandError(exitCodes.invalidInput, text);
      });
    };
  };
}

async function decrypterOf(path: string): Promise<import("age-encryption").Decrypter> {
  const { Decrypter } = await import("age-encryption");
  const decrypter = new Decrypter();
  const text = await readFile(path)
    .then(decodeTextFile)
    .catch((error: unknown) => {
      throw new CommandError(exitCodes.badArguments, `--identity: ${systemText(error)}`);
    });
  const keys = text.match(/^[ \t]*AGE-SECRET-KEY-\S+/gm) ?? [""];
  try {
    keys.forEach((key) => decrypter.addIdentity(key.trim()));
  } catch {
    const complaint = `--identity: ${path} has no secret key of age, or one that is damaged`;
    throw new CommandError(exitCodes.badArguments, complaint);
  }
  return decrypter;
}
