// The table of commands: one entry holds everything that is specific to a kind.
//
// To add a kind, add its field to `Command` in proto/storage.proto and an entry here. The code does
// not compile without the entry.

import { toMemberId } from "../../base/index.ts";
import type { AuthStore, Refusal } from "../auth/index.ts";
import {
  AccessKeyCreation,
  AccessKeyDeleteRequest,
  AclChange,
  AclDeletion,
  AlarmRequest,
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  CompactionRequest,
  DataMaintenance,
  DataSettings,
  DeleteRangeRequest,
  FeatureLevelRecord,
  LeaseCheckpoints,
  LeaseExpiry,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  MemberAttributes,
  PasswordChange,
  PutRequest,
  RevisionBump,
  SignOut,
  TokenIssue,
  TrashChange,
  TxnRequest,
  UserCreation,
} from "../../wire/index.ts";
import type { CallerPermissions } from "./caller-permissions.ts";
import type { AlarmKind, CommandKind, RequestOf } from "./command.ts";
import { maintainData, touchMaintained } from "./data-maintenance.ts";
import { changeSettings } from "./data-settings.ts";
import type { CommandDefinition } from "./definition.ts";
import { compact, executeDeleteRange } from "./key-commands.ts";
import { checkpointLeases, expireLeases, grantLease, revokeLease } from "./lease-commands.ts";
import { bumpRevision } from "./revision-bumps.ts";
import { touchDeleteRange, touchLease, touchPut, touchTxn } from "./dry-run/touch.ts";
import { changeTrash } from "./trash-commands.ts";
import { executePut, executeTxn, txnPuts } from "./txn.ts";

const byNoAlarm = (): boolean => false;
const byAnyAlarm = (): boolean => true;
/** A member whose data is suspect must not spread it. What frees space stays allowed. */
const byCorruption = (alarm: AlarmKind): boolean => alarm === "corrupt";

const onlyRoot = (caller: CallerPermissions): Refusal => caller.root();
const rootOrAclUser = (caller: CallerPermissions): Refusal => caller.rootOrAclUser();
const touchNothing = (): void => {};

/** A change of users, roles or authentication itself. */
function authChange<Request>(
  field: number,
  name: string,
  message: { decode(body: Uint8Array): Request },
  change: (auth: AuthStore, request: Request) => Refusal,
): CommandDefinition<Request> {
  return {
    field,
    name,
    message,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute({ auth, store }, request) {
      const code = change(auth, request);
      // No key has changed: the revision is only for the reply.
      return code === undefined
        ? { kind: "done", revision: store.revision }
        : { kind: "error", code };
    },
  };
}

/** Registered operations are not here: `CommandTable` adds them. */
type Definitions = {
  readonly [Kind in Exclude<CommandKind, "operation">]: CommandDefinition<RequestOf<Kind>>;
};

export const commands: Definitions = {
  put: {
    field: 8,
    name: "Put",
    message: PutRequest,
    stoppedBy: byAnyAlarm,
    authorize: (caller, request) => caller.put(request),
    touch: ({ store }, request) => touchPut(store, request),
    execute: executePut,
  },
  deleteRange: {
    field: 9,
    name: "DeleteRange",
    message: DeleteRangeRequest,
    stoppedBy: byCorruption,
    authorize: (caller, request) => caller.deleteRange(request),
    touch: ({ store }, request) => touchDeleteRange(store, request),
    execute: executeDeleteRange,
  },
  txn: {
    field: 10,
    name: "Txn",
    message: TxnRequest,
    stoppedBy: (alarm, request) => alarm === "corrupt" || txnPuts(request),
    authorize: (caller, request) => caller.txn(request),
    touch: ({ store }, request) => touchTxn(store, request),
    execute: executeTxn,
  },
  compaction: {
    field: 11,
    name: "Compaction",
    message: CompactionRequest,
    stoppedBy: byCorruption,
    authorize: onlyRoot,
    touch: touchNothing,
    execute: ({ store }, { revision }) => compact(store, revision),
  },
  leaseGrant: {
    field: 12,
    name: "LeaseGrant",
    message: LeaseGrantRequest,
    stoppedBy: byAnyAlarm,
    authorize: (caller) => caller.login(),
    touch: touchNothing,
    execute: grantLease,
  },
  leaseRevoke: {
    field: 13,
    name: "LeaseRevoke",
    message: LeaseRevokeRequest,
    stoppedBy: byCorruption,
    authorize: (caller, { id }) => caller.login() ?? caller.lease(id),
    touch: ({ store }, { id }) => touchLease(store, id),
    execute: revokeLease,
  },
  /** Remaining TTLs, proposed by the leader. */
  leaseCheckpoint: {
    field: 14,
    name: "LeaseCheckpoint",
    message: LeaseCheckpoints,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute: checkpointLeases,
  },
  /** Leases that ran out, proposed by the leader. */
  leaseExpiry: {
    field: 15,
    name: "LeaseExpiry",
    message: LeaseExpiry,
    stoppedBy: byCorruption,
    authorize: onlyRoot,
    touch: ({ store }, { ids }) => ids.forEach((id) => touchLease(store, id)),
    execute: expireLeases,
  },
  alarm: {
    field: 16,
    name: "Alarm",
    message: AlarmRequest,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute: ({ alarms, store }, request) => ({
      kind: "alarm",
      revision: store.revision,
      alarms: alarms.change(request),
    }),
  },
  /** A started member makes its name and client URLs known. */
  memberAttributes: {
    field: 17,
    name: "ClusterMemberAttrSet",
    message: MemberAttributes,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute: ({ membership, store }, { memberId, name, clientUrls }) =>
      membership.setAttributes(toMemberId(memberId), name, clientUrls)
        ? { kind: "done", revision: store.revision }
        : { kind: "error", code: "memberNotFound" },
  },
  /** Lets the members use what versions before a level do not know. */
  featureLevel: {
    field: 31,
    name: "FeatureLevel",
    message: FeatureLevelRecord,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute({ features, store }, { level }) {
      features.raise(level);
      return { kind: "done", revision: store.revision };
    },
  },
  revisionBump: {
    field: 36,
    name: "RevisionBump",
    message: RevisionBump,
    stoppedBy: byNoAlarm,
    authorize: onlyRoot,
    touch: touchNothing,
    execute: bumpRevision,
  },
  /** Time passes in the data store, and what has expired there is removed. */
  dataMaintenance: {
    field: 32,
    name: "DataMaintenance",
    message: DataMaintenance,
    stoppedBy: byCorruption,
    authorize: onlyRoot,
    isOnData: true,
    touch: touchMaintained,
    execute: maintainData,
  },
  dataSettings: {
    field: 33,
    name: "DataSettings",
    message: DataSettings,
    stoppedBy: byCorruption,
    authorize: rootOrAclUser,
    isOnData: true,
    touch: touchNothing,
    execute: changeSettings,
  },
  trashChange: {
    field: 40,
    name: "TrashChange",
    message: TrashChange,
    stoppedBy: byCorruption,
    authorize: onlyRoot,
    isOnData: true,
    touch: touchNothing,
    execute: changeTrash,
  },
  aclChange: {
    field: 34,
    name: "AclSetUser",
    message: AclChange,
    stoppedBy: byNoAlarm,
    authorize: rootOrAclUser,
    touch: touchNothing,
    execute({ auth, store: { revision } }, change) {
      const fault = auth.changeAclUser(change);
      if (typeof fault === "string") {
        return { kind: "error", code: fault };
      }
      return fault === undefined
        ? { kind: "done", revision }
        : { kind: "aclFault", revision, ...fault };
    },
  },
  aclDeletion: {
    field: 35,
    name: "AclDelUser",
    message: AclDeletion,
    stoppedBy: byNoAlarm,
    authorize: rootOrAclUser,
    touch: touchNothing,
    execute({ auth, store: { revision } }, { names }) {
      const outcome = auth.deleteAclUsers(names);
      return typeof outcome === "string"
        ? { kind: "error", code: outcome }
        : { kind: "aclDeletion", revision, count: outcome };
    },
  },
  authEnable: authChange(18, "AuthEnable", AuthEnableRequest, (auth) => auth.enable()),
  authDisable: authChange(19, "AuthDisable", AuthDisableRequest, (auth) => {
    auth.disable();
    return undefined;
  }),
  /** A simple token for a user whose password was found right, which is proof enough. */
  tokenIssue: {
    field: 20,
    name: "Authenticate",
    message: TokenIssue,
    stoppedBy: byNoAlarm,
    authorize: () => undefined,
    touch: touchNothing,
    execute({ auth, store }, { name, prefix, authRevision }, _commits, { index }) {
      const token = `${prefix}.${index}`;
      const code = auth.issueToken(name, token, authRevision);
      return code === undefined
        ? { kind: "token", revision: store.revision, token }
        : { kind: "error", code };
    },
  },
  signOut: {
    ...authChange(37, "SignOut", SignOut, (auth, { tokenId }) => {
      auth.signOut(tokenId);
      return undefined;
    }),
    authorize: (caller) => caller.login(),
  },
  /** With the password's hash, never with the password; so is `userChangePassword`. */
  userAdd: authChange(21, "AuthUserAdd", UserCreation, (auth, request) =>
    auth.addUser(request.name, request.passwordHash, request.noPassword),
  ),
  userDelete: authChange(22, "AuthUserDelete", AuthUserDeleteRequest, (auth, { name }) =>
    auth.deleteUser(name),
  ),
  userChangePassword: authChange(23, "AuthUserChangePassword", PasswordChange, (auth, request) =>
    auth.changePassword(request.name, request.passwordHash),
  ),
  userGrantRole: authChange(24, "AuthUserGrantRole", AuthUserGrantRoleRequest, (auth, request) =>
    auth.grantRole(request.user, request.role),
  ),
  userRevokeRole: authChange(25, "AuthUserRevokeRole", AuthUserRevokeRoleRequest, (auth, request) =>
    auth.revokeRole(request.name, request.role),
  ),
  accessKeyCreate: authChange(38, "AccessKeyCreate", AccessKeyCreation, (auth, { user, key }) =>
    auth.addAccessKey(user, key),
  ),
  accessKeyDelete: authChange(39, "AccessKeyDelete", AccessKeyDeleteRequest, (auth, { id }) =>
    auth.deleteAccessKey(id),
  ),
  roleAdd: authChange(26, "AuthRoleAdd", AuthRoleAddRequest, (auth, { name }) =>
    auth.addRole(name),
  ),
  roleDelete: authChange(27, "AuthRoleDelete", AuthRoleDeleteRequest, (auth, { role }) =>
    auth.deleteRole(role),
  ),
  roleGrantPermission: authChange(
    28,
    "AuthRoleGrantPermission",
    AuthRoleGrantPermissionRequest,
    (auth, { name, perm }) => auth.grantPermission(name, perm),
  ),
  roleRevokePermission: authChange(
    29,
    "AuthRoleRevokePermission",
    AuthRoleRevokePermissionRequest,
    (auth, { role, key, rangeEnd }) => auth.revokePermission(role, key, rangeEnd),
  ),
};
