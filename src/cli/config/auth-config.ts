// Reads the part of the configuration about authentication: the kind of tokens and their lifetime.

import { readFileSync } from "node:fs";
import type { JwtOptions } from "../../admission/index.ts";
import type { AuthConfig } from "../../server/index.ts";
import { decodeTextFile, TextError } from "../../base/text/text-file.ts";
import { ConfigError, quoted } from "./config-error.ts";
import type { SettingReader } from "./setting-reader.ts";
import { parseDurationMs } from "./values.ts";

/** etcd's, for a signed token. */
const jwtTtlMsDefault = 300_000;
const bcryptCostMin = 4;
const bcryptCostMax = 31;

/** Throws ConfigError, also for a key file that cannot be read. */
export function readAuth(read: SettingReader): AuthConfig {
  const bcryptCost = read.whole("bcrypt-cost");
  if (bcryptCost < bcryptCostMin || bcryptCost > bcryptCostMax) {
    throw new ConfigError(
      `--bcrypt-cost must be from ${bcryptCostMin} to ${bcryptCostMax} (set to ${bcryptCost})`,
    );
  }
  return {
    jwt: readJwt(read.text("auth-token")),
    authTokenTtlMs: read.positiveOrDefault("auth-token-ttl") * 1000,
    bcryptCost,
  };
}

function readJwt(text: string): JwtOptions | undefined {
  const [kind, ...options] = text.split(",");
  if (kind === "simple" && options.length === 0) {
    return undefined;
  }
  if (kind !== "jwt") {
    throw new ConfigError(
      `--auth-token must be "simple" or "jwt,sign-method=..." (set to ${quoted(text)})`,
    );
  }
  const values = new Map<string, string>();
  for (const option of options) {
    const [name = "", value, ...rest] = option.split("=");
    const isKnown = ["sign-method", "pub-key", "priv-key", "ttl"].includes(name);
    if (!isKnown || value === undefined || rest.length > 0 || values.has(name)) {
      throw new ConfigError(`--auth-token: ${quoted(option)} is not an option of jwt`);
    }
    values.set(name, value);
  }
  const signMethod = values.get("sign-method") ?? "";
  return {
    signMethod,
    publicKey: readKeyFile("pub-key", values.get("pub-key"), signMethod),
    privateKey: readKeyFile("priv-key", values.get("priv-key"), signMethod),
    ttlMs: readTtlMs(values.get("ttl")),
  };
}

/** PEM as text; for the HS methods the secret, which is the file's bytes as they are. */
function readKeyFile(
  option: "pub-key" | "priv-key",
  path: string | undefined,
  signMethod: string,
): Uint8Array | undefined {
  if (path === undefined || path === "") {
    return undefined;
  }
  try {
    const file = readFileSync(path);
    return signMethod.startsWith("HS") ? file : Buffer.from(decodeTextFile(file));
  } catch (error) {
    const reason =
      error instanceof TextError
        ? error.message
        : ((error as NodeJS.ErrnoException).code ?? "unknown error");
    throw new ConfigError(`--auth-token: cannot read ${option} ${quoted(path)}: ${reason}`);
  }
}

function readTtlMs(text: string | undefined): number {
  if (text === undefined || text === "") {
    return jwtTtlMsDefault;
  }
  try {
    const ttlMs = parseDurationMs(text);
    if (ttlMs >= 1000) {
      return ttlMs;
    }
  } catch {
    // Told below.
  }
  throw new ConfigError(
    `--auth-token: ttl must be a duration of 1s at least (set to ${quoted(text)})`,
  );
}
