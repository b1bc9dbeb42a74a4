// Reads the file of --config-file: YAML or JSON with etcd's keys, which are the names of the flags.
// As in etcd a duration may be a number of nanoseconds, a list may be a YAML list, and the settings
// of TLS, discovery and sockets stand in sections of their own.
//
// YAML reads 1.10 as the number 1.1 and 0123 as 123. A setting that is text keeps what was written.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type * as Yaml from "yaml";
import { ConfigError } from "./config-error.ts";
import { type FlagKind, flagTable, lookUpFlag } from "../flags/index.ts";
import type { Setting } from "./setting.ts";
import { ownValue, suggest } from "../../base/index.ts";
import { decodeTextFile, TextError } from "../../base/text/text-file.ts";

/** Keys -> flags, or further sections. */
interface Section {
  readonly [key: string]: string | Section;
}

const sections: Section = {
  "discovery-config": {
    token: "discovery-token",
    client: {
      endpoints: "discovery-endpoints",
      "request-timeout": "discovery-request-timeout",
      "dial-timeout": "discovery-dial-timeout",
      "keepalive-time": "discovery-keepalive-time",
      "keepalive-timeout": "discovery-keepalive-timeout",
      secure: {
        cert: "discovery-cert",
        key: "discovery-key",
        cacert: "discovery-cacert",
        "insecure-transport": "discovery-insecure-transport",
        "insecure-skip-tls-verify": "discovery-insecure-skip-tls-verify",
      },
      auth: { username: "discovery-user", password: "discovery-password" },
    },
  },
  "socket-options": { "reuse-port": "socket-reuse-port", "reuse-address": "socket-reuse-address" },
  "client-transport-security": {
    "cert-file": "cert-file",
    "key-file": "key-file",
    "client-cert-file": "client-cert-file",
    "client-key-file": "client-key-file",
    "client-cert-auth": "client-cert-auth",
    "trusted-ca-file": "trusted-ca-file",
    "ca-file": "ca-file",
    "auto-tls": "auto-tls",
    "allowed-cn": "client-cert-allowed-cn",
    "allowed-hostname": "client-cert-allowed-hostname",
  },
  "peer-transport-security": {
    "cert-file": "peer-cert-file",
    "key-file": "peer-key-file",
    "client-cert-file": "peer-client-cert-file",
    "client-key-file": "peer-client-key-file",
    "client-cert-auth": "peer-client-cert-auth",
    // Many guides write it so; etcd passes over it.
    "peer-client-cert-auth": "peer-client-cert-auth",
    "trusted-ca-file": "peer-trusted-ca-file",
    "ca-file": "peer-ca-file",
    "auto-tls": "peer-auto-tls",
    "allowed-cn": "peer-cert-allowed-cn",
    "allowed-hostname": "peer-cert-allowed-hostname",
    "skip-client-san-verification": "peer-skip-client-san-verification",
  },
};

/** What the file at `path` sets, by flag name. Throws ConfigError with the path in the message. */
export function readConfigFile(path: string): Map<string, Setting> {
  let text: string;
  try {
    text = decodeTextFile(readFileSync(path));
  } catch (error) {
    if (error instanceof TextError) {
      throw new ConfigError(`${path}: ${error.message}`);
    }
    throw new ConfigError(`cannot read the configuration file: ${(error as Error).message}`);
  }
  // In YAML a carriage return alone is a line break, which the parser does not know.
  return parseConfigFile(text.replaceAll(/\r(?!\n)/g, "\n"), path);
}

/** The same from text; `path` is only for messages. */
export function parseConfigFile(text: string, path: string): Map<string, Setting> {
  const settings = new Map<string, Setting>();
  const { parsed, written } = parseYaml(text, path);
  for (const [key, value] of entriesOf(parsed, written, path)) {
    if (Object.hasOwn(sections, key)) {
      putSection(settings, sections[key] as Section, value, key, path);
    } else if (lookUpFlag(key).kind === "unknown" || key === "config-file" || key === "version") {
      const known = [...flagTable.map((flag) => flag.name), ...Object.keys(sections)];
      throw unknownKey(key, key, known, path);
    } else {
      put(settings, key, value, `${path}: ${key}`);
    }
  }
  return settings;
}

/** `name` is that of the section, behind those around it. */
function putSection(
  settings: Map<string, Setting>,
  section: Section,
  { parsed, written }: Value,
  name: string,
  path: string,
): void {
  for (const [key, value] of entriesOf(parsed, written, `${path}: ${name}`)) {
    const inner = ownValue(section, key);
    if (inner === undefined) {
      throw unknownKey(`${name}.${key}`, key, Object.keys(section), path);
    }
    if (typeof inner === "string") {
      put(settings, inner, value, `${path}: ${name}.${key}`);
    } else {
      putSection(settings, inner, value, `${name}.${key}`, path);
    }
  }
}

/** A value of the file: what YAML makes of it, and the same with every scalar as it was written. */
interface Value {
  readonly parsed: unknown;
  readonly written: unknown;
}

function parseYaml(text: string, path: string): Value {
  // Loaded only when there is a file, since it takes a tenth of the time of a start.
  const { LineCounter, parseAllDocuments, YAMLParseError } = createRequire(import.meta.url)(
    "yaml",
  ) as typeof Yaml;
  const lineCounter = new LineCounter();
  const read = (schema: "core" | "failsafe"): unknown => {
    const documents = [...parseAllDocuments(text, { schema, lineCounter, logLevel: "error" })];
    // Marks at the beginning and the end may leave empty documents around the one.
    const [first, second] = documents.filter(({ contents }) => {
      const [start, end] = contents?.range ?? [0, 0];
      return start < end;
    });
    const error = (first ?? documents[0])?.errors[0];
    if (error !== undefined) {
      throw error;
    }
    if (second !== undefined) {
      const { line } = lineCounter.linePos(second.range[0]);
      throw new ConfigError(
        `${path}: a second YAML document begins in line ${line}; a configuration file has one`,
      );
    }
    return first?.toJS();
  };
  try {
    return { parsed: read("core"), written: read("failsafe") };
  } catch (error) {
    // Unresolved and too many aliases are ReferenceErrors.
    if (error instanceof YAMLParseError || error instanceof ReferenceError) {
      throw new ConfigError(`${path}: ${error.message.split("\n")[0]?.replace(/:$/, "")}`);
    }
    throw error;
  }
}

function entriesOf(parsed: unknown, written: unknown, where: string): [string, Value][] {
  if (parsed === null || parsed === undefined) {
    return [];
  }
  if (typeof parsed !== "object" || Array.isArray(parsed)) {
    throw new ConfigError(`${where}: expected keys and values`);
  }
  const texts = written as Readonly<Record<string, unknown>>;
  return Object.entries(parsed).map(([key, value]) => [
    key,
    { parsed: value as unknown, written: texts[key] },
  ]);
}

function unknownKey(
  shown: string,
  key: string,
  known: readonly string[],
  path: string,
): ConfigError {
  const near = suggest(key, known);
  const hint = near === undefined ? "see --help" : `did you mean ${near}?`;
  return new ConfigError(`${path}: unknown key ${shown} (${hint})`);
}

function put(settings: Map<string, Setting>, name: string, value: Value, origin: string): void {
  const text = textOf(name, value, origin);
  const found = lookUpFlag(name);
  // An empty value is no value: etcd's own sample file lists every key, most of them empty.
  if (text !== "") {
    settings.set(found.kind === "flag" ? found.flag.name : name, { text, origin });
  }
}

/** Kinds of flags whose value is text, which YAML's numbers and booleans must not change. */
const textKinds: ReadonlySet<FlagKind> = new Set(["string", "list", "urls", "choice"]);

function textOf(name: string, { parsed, written }: Value, origin: string): string {
  if (parsed === null || parsed === undefined) {
    return "";
  }
  const found = lookUpFlag(name);
  const kind = found.kind === "flag" ? found.flag.kind : undefined;
  if (typeof parsed === "number" && kind === "duration") {
    return `${parsed}ns`;
  }
  const value = kind !== undefined && textKinds.has(kind) ? written : parsed;
  if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") {
    return String(value);
  }
  if (Array.isArray(value) && value.every((part) => typeof part === "string")) {
    return value.join(",");
  }
  throw new ConfigError(`${origin}: expected one value or a list of texts`);
}
