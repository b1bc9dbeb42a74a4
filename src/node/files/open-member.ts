// Opens a member's disk with the state on it. On the first start it creates both.

import { refuseUnmigratedDirectory, refuseUnmigratedLog } from "./unmigrated-log.ts";
import {
  CorruptionError,
  StorageError,
  compareIds,
  idToHex,
  withAdvice,
} from "../../base/index.ts";
import type {
  ClusterId,
  HardState,
  Logger,
  LogIndex,
  MemberId,
  Rng,
  SnapshotMeta,
} from "../../base/index.ts";
import { emptyOrigin, Membership } from "../../state/membership/index.ts";
import { bootstrapState, joinState } from "../../raft/index.ts";
import { type PeerTransport, tcpTransport } from "../../peer/index.ts";
import type { DataDirectory, MemberDisk } from "../../storage/index.ts";
import type { Member } from "../handle.ts";
import { decodeConfChange } from "../members/conf-change.ts";
import { deriveClusterId, deriveMemberId } from "../members/ids.ts";
import { checkIsNew, findCluster } from "../members/join.ts";
import { isPublished } from "../../state/membership/index.ts";
import { foundingRecords, openState } from "../apply/replicated-state.ts";
import type { OpenedState, StateOptions } from "../apply/replicated-state.ts";

/** What the flags say of the cluster's beginning. */
export interface Founding {
  /** Name and peer URLs of every first member, this one too; may be empty when there is data. */
  readonly members: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
  /** Whether the cluster begins now or a running one is joined. */
  readonly state: "new" | "existing";
  /** Make a cluster of this member alone; for when the quorum is lost permanently. */
  readonly forceNewCluster: boolean;
  /** How the members of a running cluster are reached; TCP unless told. */
  readonly transport?: PeerTransport | undefined;
  /** Hears when this names another cluster than the data is of. */
  readonly logger?: Logger | undefined;
}

interface FoundingState {
  readonly identity: { readonly clusterId: ClusterId; readonly memberId: MemberId };
  readonly membership: Membership;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta;
}

export interface OpenedMember {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly disk: DataDirectory;
  readonly opened: OpenedState;
  /** As in `NodeConfig`. */
  readonly isNewCluster: boolean;
}

/**
 * Opens what is on the disk, after making it from `founding` if there is nothing. Throws
 * StorageError, with a message for the operator, when it is in use, foreign or not to be trusted.
 */
export async function openMember(
  place: MemberDisk,
  name: string,
  founding: Founding,
  rng: Rng,
  options: StateOptions,
): Promise<OpenedMember> {
  const isFirstStart = !(await place.hasData());
  if (isFirstStart) {
    await (founding.state === "new" ? found : join)(place, name, founding, rng);
  }
  const disk = await openChecked(place, options);
  try {
    const opened = await openState(disk.engine, options);
    const { clusterId, memberId } = disk.recovered.identity;
    checkPosition(place.name, disk, opened);
    refuseUnmigratedLog(opened, disk.recovered.entries);
    const urlAdvice = adviceOnUrls(opened.state.membership.member(memberId), name, founding);
    // Without data there is nothing to continue with alone: a first start is like any other.
    if (founding.forceNewCluster && !isFirstStart) {
      if (opened.state.membership.isRemoved(memberId)) {
        throw new StorageError(
          `${place.name} belongs to a member that was removed from its cluster`,
        );
      }
      if (opened.applied.index === 0) {
        throw new StorageError(
          `${place.name} belongs to a new member that has not received the cluster's data: use ` +
            "--force-new-cluster on another member, or restore a backup",
        );
      }
      const others = opened.state.membership.members().filter(({ id }) => id !== memberId);
      const alone = await standAlone(disk, opened, memberId, options);
      founding.logger?.warn(
        { removed: others.map((other) => other.name || idToHex(other.id)) },
        "--force-new-cluster has removed all other members; take the flag out before the next start" +
          urlAdvice,
      );
      return { clusterId, memberId, disk, opened: alone, isNewCluster: false };
    }
    checkOwner(place.name, memberId, opened.state.membership, { ...founding, name });
    checkCluster(place.name, disk, opened.state.membership, founding, urlAdvice);
    const isNewCluster = !opened.state.membership.members().some(isPublished);
    return { clusterId, memberId, disk, opened, isNewCluster };
  } catch (error) {
    await disk.close();
    throw withAdvice(error);
  }
}

async function openChecked(place: MemberDisk, options: StateOptions): Promise<DataDirectory> {
  if (place.path !== undefined) {
    await refuseUnmigratedDirectory(place.path, options).catch((error: unknown) => {
      throw withAdvice(error);
    });
  }
  return place.open();
}

async function found(place: MemberDisk, name: string, founding: Founding, rng: Rng): Promise<void> {
  const { identity, membership, hardState, snapshot } = foundingState({ ...founding, name });
  await checkIsNew(
    { clusterId: identity.clusterId, members: membership.members(), self: identity.memberId },
    founding.transport ?? tcpTransport,
  );
  await place.create({
    identity,
    salt: rng.next(),
    hardState,
    snapshot,
    fill: (engine) => engine.write(foundingRecords(membership, snapshot), { sync: true }),
  });
}

/** What the member `name` of a new cluster begins with. */
export function foundingState(
  founding: Pick<Founding, "members" | "token"> & { readonly name: string },
  origin: number = emptyOrigin,
): FoundingState {
  const { name } = founding;
  const members = founding.members.map(
    (member): Member => ({
      id: deriveMemberId(member.peerUrls, founding.token),
      // Known once the member has started and published itself, as in etcd.
      name: "",
      peerUrls: member.peerUrls,
      clientUrls: [],
      isLearner: false,
    }),
  );
  const self = members[founding.members.findIndex((member) => member.name === name)];
  if (self === undefined) {
    throw new StorageError(`${name} is not one of the first members`);
  }
  const ids = members.map((member) => member.id).sort(compareIds);
  const clusterId = deriveClusterId(ids);
  const { hardState, snapshot } = bootstrapState(ids);
  const membership = Membership.bootstrap(clusterId, members, origin);
  return {
    identity: { clusterId, memberId: self.id },
    membership,
    hardState,
    snapshot: snapshot as SnapshotMeta,
  };
}

/** The first start of a member that was added to a running cluster: it has nothing yet. */
async function join(place: MemberDisk, name: string, founding: Founding, rng: Rng): Promise<void> {
  const own = founding.members.find((member) => member.name === name)?.peerUrls ?? [];
  const urls = founding.members.flatMap((member) => member.peerUrls);
  const { clusterId, members, self } = await findCluster(
    urls,
    own,
    founding.transport ?? tcpTransport,
  );
  const { hardState, applied, conf } = joinState();
  const membership = new Membership(
    { clusterId, members, removed: [], confState: conf },
    { stored: false },
  );
  const at: SnapshotMeta = { index: applied, term: hardState.term, conf };
  await place.create({
    identity: { clusterId, memberId: self },
    salt: rng.next(),
    hardState,
    fill: (engine) => engine.write(foundingRecords(membership, at), { sync: true }),
  });
}

/**
 * The members are this one; what its log holds beyond what is applied is taken as committed. The
 * others may have had more, so a revision bump follows that.
 */
async function standAlone(
  disk: DataDirectory,
  { state, applied }: OpenedState,
  self: MemberId,
  options: StateOptions,
): Promise<OpenedState> {
  const pending = disk.recovered.entries
    .filter(({ index, kind }) => kind === "confChange" && index > applied.index)
    .flatMap(({ data }) => decodeConfChange(data) ?? []);
  const alone = state.membership.reducedTo(self, pending);
  const lastIndex = disk.recovered.entries.at(-1)?.index ?? applied.index;
  state.bumps.request(lastIndex, { keepsRevision: false });
  await disk.engine.write([...alone.collectDirty(), ...state.bumps.collectDirty()], { sync: true });
  return openState(disk.engine, options);
}

/** The state must not be behind what the log was cut to, nor ahead of what the log can show. */
function checkPosition(path: string, disk: DataDirectory, { applied }: OpenedState): void {
  const { snapshot, entries } = disk.recovered;
  const first: LogIndex | 0 = snapshot?.index ?? 0;
  const last = entries.at(-1)?.index ?? first;
  if (applied.index < first || applied.index > last) {
    throw new CorruptionError(
      `${path}: the state stands at log index ${applied.index}, the log goes from ${first} to ` +
        `${last}: one of them has lost what was durable`,
    );
  }
}

/** For the end of a warning; empty unless the flags give this member other peer URLs. */
function adviceOnUrls(self: Member | undefined, name: string, { members }: Founding): string {
  const urls = members.find((member) => member.name === name)?.peerUrls ?? [];
  return self === undefined || urls.every((url) => self.peerUrls.includes(url))
    ? ""
    : `. Other members look for this one at ${self.peerUrls.join(",")}. If it has moved: ` +
        `quoratectl member update ${idToHex(self.id)} --peer-urls=${urls.join(",")}`;
}

/**
 * Refuses the directory of another member before anybody hears of this start. Once a copy has
 * introduced itself, the others would refuse the original, and the cluster would lack two members.
 */
function checkOwner(
  path: string,
  owner: MemberId,
  membership: Membership,
  { members, name }: Founding & { readonly name: string },
): void {
  const urls = members.find((member) => member.name === name)?.peerUrls ?? [];
  const isAtUrls = ({ peerUrls }: Member): boolean => peerUrls.some((url) => urls.includes(url));
  const self = membership.member(owner);
  if (self === undefined || isAtUrls(self) || self.name === name) {
    return;
  }
  // Another name and URL alone may be defaults, or were given to this member while it was down.
  const isOwnerNamed = members.some(({ peerUrls }) =>
    peerUrls.some((url) => self.peerUrls.includes(url)),
  );
  if (isOwnerNamed || membership.members().find(isAtUrls)?.name === name) {
    throw new StorageError(
      `${path} belongs to member ${self.name || idToHex(owner)} at ${self.peerUrls.join(",")}, ` +
        `but the flags are those of ${name} at ${urls.join(",")}. A member cannot run on another's ` +
        "directory or a copy of it: use its own, restore it with its own --name, or remove the " +
        "member and add it anew",
    );
  }
}

/**
 * The flags of a first start are not needed on a later one, and may be out of date once members
 * were changed. Where none was, a new cluster that is another than the stored one is refused: the
 * directory is the wrong one.
 */
function checkCluster(
  path: string,
  { recovered }: DataDirectory,
  membership: Membership,
  founding: Founding,
  urlAdvice: string,
): void {
  const ids = founding.members.map((member) => deriveMemberId(member.peerUrls, founding.token));
  const named = deriveClusterId(ids);
  if (founding.members.length === 0 || named === membership.clusterId) {
    return;
  }
  const members = membership.members();
  const known = new Set(members.flatMap((member) => member.peerUrls));
  const urls = founding.members.flatMap((member) => member.peerUrls);
  const hasStrangers = urls.some((url) => !known.has(url));
  // What the log holds may not be applied yet.
  const hasOthers =
    recovered.entries.some((entry) => entry.kind === "confChange") ||
    deriveClusterId(members.map(({ id }) => id)) !== membership.clusterId;
  // Those that are members now; without --initial-cluster that is this one alone.
  if (!hasStrangers && (hasOthers || founding.members.length < members.length)) {
    return;
  }
  const isChanged = hasOthers || !hasStrangers || mayBeUpdated(membership, ids, founding.token);
  const [stored, other] = [idToHex(membership.clusterId), idToHex(named)];
  if (founding.state === "new" && !isChanged) {
    throw new StorageError(
      `${path} belongs to another cluster: it holds ${stored}, --initial-cluster and ` +
        `--initial-cluster-token name ${other} (if it was restored, restore it again with these ` +
        "flags; if its data and members are right, start with --initial-cluster-state=existing)",
    );
  }
  founding.logger?.warn(
    { "data-dir": path, "cluster-id": stored, "named-cluster-id": other },
    "--initial-cluster and --initial-cluster-token name another cluster than the data; " +
      `the data counts${urlAdvice}`,
  );
}

/**
 * Whether peer URLs may be others than at the founding. The ids were made of those and of the token
 * of then: if `token` explains an id, it is that token, and what it does not explain was updated.
 */
function mayBeUpdated(membership: Membership, named: readonly MemberId[], token: string): boolean {
  const members = membership.members();
  const explained = members.filter(({ id, peerUrls }) => deriveMemberId(peerUrls, token) === id);
  return explained.length > 0
    ? explained.length < members.length
    : named.some((id) => membership.member(id) !== undefined);
}
