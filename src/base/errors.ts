// Every error that a client can see: our code, its gRPC status and etcd's text. Clients recognise
// errors by their text (etcd's api/v3rpc/rpctypes), so the text must not change.

/** gRPC status codes (grpc/status). */
export const grpcStatus = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

export type GrpcStatus = (typeof grpcStatus)[keyof typeof grpcStatus];

interface ErrorRow {
  readonly status: GrpcStatus;
  readonly text: string;
}

function row(status: GrpcStatus, text: string): ErrorRow {
  return { status, text: `etcdserver: ${text}` };
}

const s = grpcStatus;

/** Every error a client can see. Texts and codes are etcd's. */
export const errorTable = {
  emptyKey: row(s.invalidArgument, "key is not provided"),
  keyNotFound: row(s.invalidArgument, "key not found"),
  valueProvided: row(s.invalidArgument, "value is provided"),
  leaseProvided: row(s.invalidArgument, "lease is provided"),
  tooManyOps: row(s.invalidArgument, "too many operations in txn request"),
  duplicateKey: row(s.invalidArgument, "duplicate key given in txn request"),
  invalidClientApiVersion: row(s.invalidArgument, "invalid client api version"),
  invalidSortOption: row(s.invalidArgument, "invalid sort option"),
  compacted: row(s.outOfRange, "mvcc: required revision has been compacted"),
  futureRevision: row(s.outOfRange, "mvcc: required revision is a future revision"),
  noSpace: row(s.resourceExhausted, "mvcc: database space exceeded"),
  leaseNotFound: row(s.notFound, "requested lease not found"),
  leaseExists: row(s.failedPrecondition, "lease already exists"),
  leaseTtlTooLarge: row(s.outOfRange, "too large lease TTL"),
  memberExists: row(s.failedPrecondition, "member ID already exist"),
  peerUrlExists: row(s.failedPrecondition, "Peer URLs already exists"),
  // etcd declares this FailedPrecondition but sends Unknown.
  memberNotEnoughStarted: row(
    s.unknown,
    "re-configuration failed due to not enough started members",
  ),
  memberBadUrls: row(s.invalidArgument, "given member URLs are invalid"),
  memberNotFound: row(s.notFound, "member not found"),
  memberNotLearner: row(s.failedPrecondition, "can only promote a learner member"),
  learnerNotReady: row(
    s.failedPrecondition,
    "can only promote a learner member which is in sync with leader",
  ),
  tooManyLearners: row(s.failedPrecondition, "too many learner members in cluster"),
  clusterIdMismatch: row(s.failedPrecondition, "cluster ID mismatch"),
  requestTooLarge: row(s.invalidArgument, "request is too large"),
  // etcd declares this ResourceExhausted but sends Unknown.
  tooManyRequests: row(s.unknown, "too many requests"),
  rootUserNotExist: row(s.failedPrecondition, "root user does not exist"),
  rootRoleNotExist: row(s.failedPrecondition, "root user does not have root role"),
  userAlreadyExists: row(s.failedPrecondition, "user name already exists"),
  userEmpty: row(s.invalidArgument, "user name is empty"),
  userNotFound: row(s.failedPrecondition, "user name not found"),
  roleAlreadyExists: row(s.failedPrecondition, "role name already exists"),
  roleNotFound: row(s.failedPrecondition, "role name not found"),
  roleEmpty: row(s.invalidArgument, "role name is empty"),
  authFailed: row(s.invalidArgument, "authentication failed, invalid user ID or password"),
  permissionNotGiven: row(s.invalidArgument, "permission not given"),
  permissionDenied: row(s.permissionDenied, "permission denied"),
  roleNotGranted: row(s.failedPrecondition, "role is not granted to the user"),
  permissionNotGranted: row(s.failedPrecondition, "permission is not granted to the role"),
  authNotEnabled: row(s.failedPrecondition, "authentication is not enabled"),
  invalidAuthToken: row(s.unauthenticated, "invalid auth token"),
  invalidAuthManagement: row(s.invalidArgument, "invalid auth management"),
  authOldRevision: row(s.invalidArgument, "revision of auth store is old"),
  accessKeyNotFound: row(s.failedPrecondition, "access key not found"),
  notInTrash: row(s.notFound, "the trash has no such entry"),
  restoreInProgress: row(s.failedPrecondition, "an entry of the trash is being restored"),
  restoreIntoReplica: row(s.failedPrecondition, "a database of this entry is a replica"),
  trashFault: row(s.internal, "the trash could not be changed"),
  tooManyAccessKeys: row(s.failedPrecondition, "user has too many access keys"),
  noPasswordUser: {
    status: s.unknown,
    text: "auth: authentication failed, password was given for no password user",
  },
  // Go's bcrypt says this, and etcd passes it on.
  passwordTooLong: { status: s.unknown, text: "bcrypt: password length exceeds 72 bytes" },
  verifyOnly: {
    status: s.unknown,
    text: "auth: token signing attempted with verify-only key",
  },
  noLeader: row(s.unavailable, "no leader"),
  notLeader: row(s.failedPrecondition, "not leader"),
  leaderChanged: row(s.unavailable, "leader changed"),
  notCapable: row(s.failedPrecondition, "not capable"),
  stopped: row(s.unavailable, "server stopped"),
  timeout: row(s.unavailable, "request timed out"),
  timeoutLeaderFailure: row(
    s.unavailable,
    "request timed out, possibly due to previous leader failure",
  ),
  timeoutConnectionLost: row(s.unavailable, "request timed out, possibly due to connection lost"),
  timeoutAppliedIndex: row(
    s.unavailable,
    "request timed out, waiting for the applied index took too long",
  ),
  unhealthy: row(s.unavailable, "unhealthy cluster"),
  clusterUpgrading: row(s.unavailable, "the cluster is being upgraded"),
  diskStalled: row(s.unavailable, "the disk of this member hangs"),
  diskSpaceLow: row(s.resourceExhausted, "too little free disk space on this member"),
  corrupt: row(s.dataLoss, "corrupt cluster"),
  learnerRpcNotSupported: row(s.failedPrecondition, "rpc not supported for learner"),
  badLeaderTransferee: row(s.failedPrecondition, "bad leader transferee"),
  leaderTransferTimeout: {
    status: s.unknown,
    text: "etcdserver: request timed out, leader transfer took too long",
  },
  watchCanceled: row(s.cancelled, "watch canceled"),
  requestCanceled: row(s.cancelled, "request canceled"),
  wrongDowngradeVersionFormat: row(s.invalidArgument, "wrong downgrade target version format"),
  invalidDowngradeVersion: row(s.invalidArgument, "invalid downgrade target version"),
  downgradeInProcess: row(s.failedPrecondition, "cluster has a downgrade job in progress"),
  noInflightDowngrade: row(s.failedPrecondition, "no inflight downgrade job"),
  clusterVersionUnavailable: row(
    s.failedPrecondition,
    "cluster version not found during downgrade",
  ),
} as const satisfies Record<string, ErrorRow>;

export type ErrorCode = keyof typeof errorTable;

/**
 * An operational failure with a code from the table. Thrown by async code, returned by the core.
 */
export class QuorateError extends Error {
  override name = "QuorateError";
  readonly code: ErrorCode;

  constructor(code: ErrorCode, options?: { readonly cause?: unknown }) {
    super(errorTable[code].text, options);
    this.code = code;
  }

  get status(): GrpcStatus {
    return errorTable[this.code].status;
  }
}

/** Throws the error of a failed permission check. */
export function permit(refusal: ErrorCode | undefined): void {
  if (refusal !== undefined) {
    throw new QuorateError(refusal);
  }
}

/** A bug that the member has already logged. Clients get no details. */
export class InternalError extends Error {
  override name = "InternalError";
}

/** A disk or data failure that may be local to this replica. It stops the node. */
export class StorageError extends Error {
  override name = "StorageError";
}

/** Stored bytes that are not what was written: a checksum, a link or a format does not hold. */
export class CorruptionError extends StorageError {
  override name = "CorruptionError";
}

/** Intact data that was written by a later version. */
export class LaterVersionError extends StorageError {
  override name = "LaterVersionError";

  constructor(what: string) {
    super(
      `${what} came with a later version of Quorate, and this version does not know it: start this ` +
        "member with the later version",
    );
  }
}

/** What to do about a data directory that is refused. */
export const adviceToRejoin =
  "This member cannot trust its disk and must not vote with what is on it. Remove it from the " +
  "cluster (quoratectl member remove), delete its data directory, add it again (quoratectl member " +
  "add) and start it empty, with --initial-cluster-state=existing: it is refilled by the others. " +
  "If it is the only member, restore a backup.";

/** Adds the advice to a corruption error that lacks it; returns other errors unchanged. */
export function withAdvice(error: unknown): unknown {
  return error instanceof CorruptionError && !error.message.includes(adviceToRejoin)
    ? new CorruptionError(`${error.message}. ${adviceToRejoin}`, { cause: error })
    : error;
}

/** Bytes from outside (client, peer, file) that do not parse. */
export class DecodeError extends Error {
  override name = "DecodeError";
}

/** Whether the failure is temporary, as without a leader or during shutdown. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof QuorateError && error.status === grpcStatus.unavailable;
}
