// Tells the audit trail of the calls that belong there, and what each concerns.

import { fromUtf8, idToHex, QuorateError, toMemberId } from "../../../base/index.ts";
import { type CallContext, RpcError } from "../../../net/http2/index.ts";
import type { TxnResult } from "../../../node/handle.ts";
import * as wire from "../../../wire/index.ts";
import { type ApiContext, clientOf } from "./context.ts";

/** Undefined for a request that changes nothing. Throws DecodeError. */
export type SubjectOf = (request: Uint8Array) => string | undefined;

function of<Request>(
  codec: { decode(bytes: Uint8Array): Request },
  subjectOf: (request: Request) => string | undefined,
): SubjectOf {
  return (bytes) => subjectOf(codec.decode(bytes));
}

const nothing: SubjectOf = () => "";
const member = ({ id }: { readonly id: bigint }): string => idToHex(toMemberId(id));
const named = ({ name }: { readonly name: string }): string => name;
const entry = of(wire.TrashEntryRequest, ({ id }) => String(id));

function nameIn(values: Readonly<Record<string, number>>, value: number | undefined): string {
  return Object.keys(values).find((name) => values[name] === value) ?? String(value);
}

/** By method. Deletions of ranges and reads of the log are recorded where they are served. */
export const auditedCalls: Readonly<Record<string, SubjectOf | undefined>> = {
  Compact: of(wire.CompactionRequest, ({ revision }) => `revision ${revision}`),
  MemberAdd: of(wire.MemberAddRequest, ({ peerUrls }) => peerUrls.join()),
  MemberRemove: of(wire.MemberRemoveRequest, member),
  MemberUpdate: of(wire.MemberUpdateRequest, (it) => `${member(it)} ${it.peerUrls.join()}`),
  MemberPromote: of(wire.MemberPromoteRequest, member),
  MoveLeader: of(wire.MoveLeaderRequest, ({ targetId }) => member({ id: targetId })),
  Alarm: of(wire.AlarmRequest, ({ action, alarm }) =>
    action === wire.AlarmRequestAlarmAction.GET
      ? undefined
      : `${nameIn(wire.AlarmRequestAlarmAction, action)} ${nameIn(wire.AlarmType, alarm)}`,
  ),
  Snapshot: nothing,
  StateCopy: nothing,
  TrashRestore: entry,
  TrashDelete: entry,
  AuthEnable: nothing,
  AuthDisable: nothing,
  UserAdd: of(wire.AuthUserAddRequest, named),
  UserDelete: of(wire.AuthUserDeleteRequest, named),
  UserChangePassword: of(wire.AuthUserChangePasswordRequest, named),
  UserGrantRole: of(wire.AuthUserGrantRoleRequest, ({ user, role }) => `${role} to ${user}`),
  UserRevokeRole: of(wire.AuthUserRevokeRoleRequest, ({ name, role }) => `${role} from ${name}`),
  RoleAdd: of(wire.AuthRoleAddRequest, named),
  RoleDelete: of(wire.AuthRoleDeleteRequest, ({ role }) => role),
  RoleGrantPermission: of(wire.AuthRoleGrantPermissionRequest, ({ name, perm }) =>
    perm ? `${nameIn(wire.PermissionType, perm.permType)} on ${rangeText(perm)} to ${name}` : name,
  ),
  RoleRevokePermission: of(
    wire.AuthRoleRevokePermissionRequest,
    (request) => `${rangeText(request)} from ${request.role}`,
  ),
  AccessKeyCreate: of(wire.AccessKeyCreateRequest, ({ user }) => user),
  AccessKeyDelete: of(wire.AccessKeyDeleteRequest, ({ id }) => id),
};

type Range = Pick<wire.DeleteRangeRequest, "key" | "rangeEnd">;

export function rangeText({ key, rangeEnd }: Range): string {
  const [start, end] = [key, rangeEnd].map((bytes) => fromUtf8(bytes.subarray(0, 200)));
  return end === "" ? `${start}` : `[${start}, ${end === "\0" ? "…" : end})`;
}

/** Asked of every transaction, so it allocates nothing. */
export function deletesRange({ success, failure }: wire.TxnRequest): boolean {
  return success.some(mayDeleteRange) || failure.some(mayDeleteRange);
}

function mayDeleteRange({ request }: wire.RequestOp): boolean {
  return request?.kind === "requestTxn"
    ? deletesRange(request.value)
    : request?.kind === "requestDeleteRange" && request.value.rangeEnd.length > 0;
}

/** The ranges that a transaction has deleted; without its `result`, those that it might have. */
export function deletedRanges(request: wire.TxnRequest, result?: TxnResult): Range[] {
  const { success, failure } = request;
  const chosen = result?.succeeded === true ? success : failure;
  return (result === undefined ? [...success, ...failure] : chosen).flatMap(({ request }, at) => {
    if (request?.kind === "requestTxn") {
      return deletedRanges(request.value, result?.responses[at] as TxnResult | undefined);
    }
    const isRange = request?.kind === "requestDeleteRange" && request.value.rangeEnd.length > 0;
    return isRange ? [request.value] : [];
  });
}

/** To be made before the call is served, which may end its user. */
export class AuditedCall {
  readonly #api: ApiContext;
  readonly #call: CallContext;
  readonly #user: string;

  constructor(api: ApiContext, call: CallContext) {
    this.#api = api;
    this.#call = call;
    this.#user = this.#userNow();
  }

  /** Without `error` it has succeeded. */
  record(subject: string, error?: unknown): void {
    const { path, peer, isJson } = this.#call;
    const isKnown = error instanceof QuorateError || error instanceof RpcError;
    this.#api.handle.audit.record({
      protocol: isJson === true ? "etcd-json" : "etcd",
      action: path.slice(path.lastIndexOf("/") + 1),
      subject,
      // A signed token is verified on the way.
      user: this.#user || this.#userNow(),
      address: peer.address,
      outcome: error === undefined ? "ok" : isKnown ? error.message : "internal error",
    });
  }

  /** Records how `work` ends. */
  async run<T>(subject: string, work: () => T | Promise<T>): Promise<T> {
    try {
      const result = await work();
      this.record(subject);
      return result;
    } catch (error) {
      this.record(subject, error);
      throw error;
    }
  }

  #userNow(): string {
    return this.#api.admission.callers.userOf(clientOf(this.#call));
  }
}
