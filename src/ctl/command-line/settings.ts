// The global flags and their values. The first source that has a value wins: the command line,
// QUORATECTL_* variables, ETCDCTL_* variables, the named context.

import { CommandError, exitCodes } from "./failure.ts";
import { durationMs } from "../../base/index.ts";
import { boolOf, flagFault, type ReadFlag, wholeOf } from "./go-flags.ts";
import { goQuoteText } from "../output/go-text.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** A global flag; also a variable, QUORATECTL_ or ETCDCTL_ and the name in capitals. */
export interface GlobalFlag extends ReadFlag {
  readonly default: string;
  readonly doc: string;
}

const certificates: readonly GlobalFlag[] = [
  {
    name: "cacert",
    kind: "text",
    default: "",
    doc: "File with the certificate authorities of the members",
  },
  { name: "cert", kind: "text", default: "", doc: "File of this client's certificate" },
  { name: "key", kind: "text", default: "", doc: "File of this client's key" },
  {
    name: "insecure-transport",
    kind: "bool",
    default: "true",
    doc: "No TLS for endpoints without a scheme; =false for TLS",
  },
  {
    name: "insecure-skip-tls-verify",
    kind: "bool",
    default: "false",
    doc: "Do not verify certificates; unsafe, for tests only",
  },
];

const discovery: readonly GlobalFlag[] = [
  {
    name: "discovery-srv",
    short: "d",
    kind: "text",
    default: "",
    doc: "Domain whose SRV records name the endpoints",
  },
  {
    name: "discovery-srv-name",
    kind: "text",
    default: "",
    doc: "Suffix of the service name in those records",
  },
  {
    name: "insecure-discovery",
    kind: "bool",
    default: "true",
    doc: "Use records without TLS too; =false for only those with TLS",
  },
];

const limits: readonly GlobalFlag[] = [
  {
    name: "max-request-bytes",
    kind: "whole",
    default: "0",
    doc: "Maximum size of a request in bytes; 0 leaves the limit to the members",
  },
  {
    name: "max-recv-bytes",
    kind: "whole",
    default: "0",
    doc: "Maximum size of a reply in bytes; 0 for no limit",
  },
  { name: "command-timeout", kind: "duration", default: "5s", doc: "How long a command may take" },
  {
    name: "dial-timeout",
    kind: "duration",
    default: "2s",
    doc: "How long to try when no member can be reached",
  },
  {
    name: "keepalive-time",
    kind: "duration",
    default: "2s",
    doc: "Idle time before a connection is pinged; at least 10s",
  },
  {
    name: "keepalive-timeout",
    kind: "duration",
    default: "6s",
    doc: "How long to wait for the answer to a ping",
  },
];

export const globalFlags: readonly GlobalFlag[] = [
  {
    name: "endpoints",
    kind: "list",
    default: "127.0.0.1:2379",
    doc: "Members to talk to, separated by commas",
  },
  {
    name: "write-out",
    short: "w",
    kind: "text",
    default: "simple",
    doc: "Form of output: simple, fields, json, table, protobuf",
  },
  { name: "hex", kind: "bool", default: "false", doc: "Print keys and values as hex" },
  {
    name: "user",
    kind: "text",
    default: "",
    doc: "name[:password]; a password that is not given is asked for",
  },
  { name: "password", kind: "text", default: "", doc: "Password of --user" },
  {
    name: "auth-jwt-token",
    kind: "text",
    default: "",
    doc: "Token of a user instead of --user; other users of this machine can see it",
  },
  ...certificates,
  ...discovery,
  ...limits,
  {
    name: "context",
    kind: "text",
    default: "",
    doc: "Named context whose flags to use; see context list",
  },
  {
    name: "debug",
    kind: "bool",
    default: "false",
    doc: "Print the settings and the details of errors",
  },
];

/** A source of flag values. `origin` names it in errors. */
export interface Layer {
  valueOf(flag: GlobalFlag): { readonly text: string; readonly origin: string } | undefined;
}

/** The flags of the command line. */
export function flagLayer(flags: ReadonlyMap<string, string>): Layer {
  return {
    valueOf({ name }) {
      const text = flags.get(name);
      return text === undefined ? undefined : { text, origin: `--${name}` };
    },
  };
}

/** The name of a flag's variable: "QUORATECTL_WRITE_OUT". */
export function variableOf(prefix: string, name: string): string {
  return `${prefix}${name.toUpperCase().replaceAll("-", "_")}`;
}

/** Variables that begin with `prefix`; an empty one counts as none. */
export function environmentLayer(prefix: string, environment: Environment): Layer {
  return {
    valueOf({ name }) {
      const origin = variableOf(prefix, name);
      const text = environment[origin] ?? "";
      return text === "" ? undefined : { text, origin };
    },
  };
}

/** Values of global flags, read and checked. Every method fails with CommandError. */
export class Settings {
  readonly #layers: readonly Layer[];

  constructor(layers: readonly Layer[]) {
    this.#layers = layers;
  }

  text(name: string): string {
    const flag = globalFlags.find((one) => one.name === name);
    if (flag === undefined) {
      throw new RangeError(`no global flag is called ${name}`);
    }
    for (const layer of this.#layers) {
      const found = layer.valueOf(flag);
      if (found !== undefined) {
        const fault = flagFault(flag, found.text);
        if (fault !== undefined) {
          throw new CommandError(
            exitCodes.badArguments,
            `invalid value ${goQuoteText(found.text)} for ${found.origin}: ${fault}`,
          );
        }
        return found.text;
      }
    }
    return flag.default;
  }

  /** Its value, unless it is not given anywhere. */
  given(name: string): string | undefined {
    return this.isSet(name) ? this.text(name) : undefined;
  }

  /** Whether it is given anywhere. */
  isSet(name: string): boolean {
    const flag = globalFlags.find((one) => one.name === name);
    return flag !== undefined && this.#layers.some((layer) => layer.valueOf(flag) !== undefined);
  }

  bool(name: string): boolean {
    return boolOf(this.text(name)) === true;
  }

  /** An integer; undefined for 0 and less. */
  limit(name: string): number | undefined {
    const value = Number(wholeOf(this.text(name)) ?? 0n);
    return value > 0 ? value : undefined;
  }

  durationMs(name: string): number {
    return durationMs(this.text(name));
  }

  /** A comma-separated list, without duplicates and empty items. */
  list(name: string): string[] {
    const parts = this.text(name).split(",");
    return [...new Set(parts.map((part) => part.trim()))].filter((part) => part !== "");
  }
}
