// make-mirror copies a prefix to another cluster and then follows its changes. Both clusters may be
// etcd.
//
// The copy is made at one revision. After it, all later changes are written in order. A transaction
// of the source stays in one transaction at the destination, if that takes as many operations.
// Several small ones may be joined. Either cluster may be unavailable for a while: the watch
// resumes, and unanswered writes are repeated, which is harmless. With --checkpoint a new process
// continues where the last one stopped. Leases get replicas at the destination
// (mirror/mirror-leases.ts), and a side that was restored ends the mirror
// (mirror/mirror-witnesses.ts). The data of other protocols has a mirror of its own
// (mirror/data-mirror.ts).

import { idToHex } from "../../base/index.ts";
import { type Client, ClientError } from "../../client/transport/index.ts";
import {
  type Arguments,
  connectOrFail,
  type Context,
  isSet,
  positionals,
  textFlag,
  wholeFlag,
} from "../command-line/context.ts";
import { type Connection, readTls, readUser } from "../connection.ts";
import { diagnose } from "../doctor/diagnosis.ts";
import {
  callFailure,
  callText,
  CommandError,
  exitCodes,
  isUnanswered,
} from "../command-line/failure.ts";
import { mirrorAll } from "../transfer/mirror/mirror-all.ts";
import { Mirror, type MirrorOptions } from "../transfer/mirror/mirror-run.ts";
import { etcdOnlyFlag, refuseOtherProtocols } from "../transfer/other-protocols.ts";
import { boolFlag, numberFlag, type Verb, valueFlag } from "../command-line/verb.ts";

const maxTxnOpsDefault = 128;
const flagPrefix = "--dest-";

async function makeMirror(context: Context, argv: Arguments): Promise<void> {
  const [endpoints, ...rest] = positionals(argv);
  if (endpoints === undefined || rest.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      "make-mirror takes one destination argument",
      "quoratectl make-mirror --prefix=/app/ other-cluster:2379",
    );
  }
  const connection = await destinationOf(context, argv, endpoints.split(","));
  const destination = connectOrFail(connection, flagPrefix);
  try {
    const options = mirrorOptions(argv);
    const identity = {
      source: await clusterOf(context.client, "source"),
      destination: await clusterOf(destination, "destination", connection),
      prefix: options.prefix,
      destinationPrefix: options.destinationPrefix,
    };
    refuseLoop(identity);
    const { prefix, destinationPrefix, fromRevision } = options;
    const isWhole = prefix + destinationPrefix === "" && fromRevision === 0;
    const mirror = new Mirror(context, destination, identity, options);
    if (isWhole && !isSet(argv, "etcd-only")) {
      await mirrorAll(context, mirror, { connection, client: destination }, options);
    } else {
      await refuseOtherProtocols(context, argv, prefix);
      await mirror.run();
    }
  } finally {
    destination.close();
  }
}

function mirrorOptions(argv: Arguments): MirrorOptions {
  const prefix = textFlag(argv, "prefix");
  const given = textFlag(argv, "dest-prefix");
  const noPrefix = isSet(argv, "no-dest-prefix");
  if (noPrefix && given !== "") {
    throw new CommandError(
      exitCodes.badArguments,
      "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one",
    );
  }
  const maxTxnOps = wholeFlag(argv, "max-txn-ops", maxTxnOpsDefault);
  if (maxTxnOps < 1) {
    throw new CommandError(exitCodes.badArguments, "--max-txn-ops must be at least 1");
  }
  return {
    prefix,
    destinationPrefix: noPrefix ? "" : given || prefix,
    fromRevision: Math.max(0, wholeFlag(argv, "rev")),
    maxTxnOps,
    checkpoint: textFlag(argv, "checkpoint"),
    prunes: isSet(argv, "prune"),
    keepsLeases: !isSet(argv, "no-leases"),
    endsWhenInStep: isSet(argv, "once"),
  };
}

/** Nothing of the source's certificates and user is used for the destination. */
async function destinationOf(
  context: Context,
  argv: Arguments,
  endpoints: readonly string[],
): Promise<Connection> {
  const insecure = textFlag(argv, "dest-insecure-transport");
  const tls = await readTls(
    {
      cacert: textFlag(argv, "dest-cacert"),
      cert: textFlag(argv, "dest-cert"),
      key: textFlag(argv, "dest-key"),
      serverName: "",
      insecureTransport: insecure !== "false",
      insecureSkipVerify: false,
    },
    flagPrefix,
  );
  const password = textFlag(argv, "dest-password");
  const auth = await readUser(context.io, textFlag(argv, "dest-user"), password);
  return {
    endpoints,
    callTimeoutMs: context.timeoutMs,
    dialTimeoutMs: context.settings.durationMs("dial-timeout"),
    ...(tls === undefined ? {} : { tls }),
    ...(auth === undefined ? {} : { auth }),
  };
}

/** With `connection`, a failure is diagnosed there and not at --endpoints. */
async function clusterOf(client: Client, which: string, connection?: Connection): Promise<string> {
  const wrap = (text: string): string => `the ${which} (${client.endpoints.join(",")}): ${text}`;
  try {
    const { header } = await client.memberList({});
    return idToHex(header?.clusterId ?? 0n);
  } catch (error) {
    if (!(error instanceof ClientError)) {
      throw error;
    }
    const { badConnection } = exitCodes;
    if (connection === undefined || !isUnanswered(error)) {
      throw callFailure(error, badConnection, wrap);
    }
    const hint = (await diagnose(connection)).join("\nHint: ");
    throw new CommandError(badConnection, wrap(callText(error)), hint, { cause: error });
  }
}

/** Refuses a mirror whose destination lies within its source. */
function refuseLoop(identity: {
  readonly source: string;
  readonly destination: string;
  readonly prefix: string;
  readonly destinationPrefix: string;
}): void {
  const { source, destination, prefix, destinationPrefix } = identity;
  const overlaps = prefix.startsWith(destinationPrefix) || destinationPrefix.startsWith(prefix);
  if (source === destination && overlaps) {
    throw new CommandError(
      exitCodes.badArguments,
      `source and destination are one cluster (${source}), and the prefixes overlap`,
      "give a --dest-prefix outside of --prefix, or another destination",
    );
  }
}

export const mirrorVerbs: readonly Verb[] = [
  {
    name: "make-mirror",
    usage: "<destination>",
    doc: "Copy the data of all protocols, or keys by a prefix, to another cluster and keep it up to date",
    examples: [
      "make-mirror other:2379",
      "make-mirror --prefix=/app/ --dest-prefix=/copy/ --checkpoint=app.mirror other:2379",
      "--endpoints=old-etcd:2379 make-mirror --once new-quorate:2379",
    ],
    flags: [
      valueFlag("prefix", "Only keys that begin with this"),
      numberFlag("rev", "Copy only changes from this revision on"),
      valueFlag("dest-prefix", "Prefix that replaces --prefix at the destination"),
      boolFlag("no-dest-prefix", "Remove --prefix from the keys at the destination"),
      numberFlag(
        "max-txn-ops",
        "Maximum number of operations in a transaction of the destination",
        {
          default: String(maxTxnOpsDefault),
        },
      ),
      valueFlag("checkpoint", "File that stores the progress, from which a later run continues"),
      boolFlag(
        "prune",
        "Delete keys that the source does not have, and replace tables of its names",
      ),
      boolFlag("once", "Exit when the first copy is complete"),
      boolFlag(
        "no-leases",
        "Write keys without their leases, so that only the mirror deletes them",
      ),
      etcdOnlyFlag,
      valueFlag("dest-cacert", "File of authorities that sign the destination's members"),
      valueFlag("dest-cert", "File of this client's certificate for the destination"),
      valueFlag("dest-key", "File of the private key of --dest-cert"),
      valueFlag("dest-insecure-transport", "=false for TLS with the system's authorities", {
        default: "true",
      }),
      valueFlag("dest-user", "User of the destination: name[:password]"),
      valueFlag("dest-password", "Password of --dest-user"),
    ],
    run: makeMirror,
  },
];
