// etcdserverpb.Cluster. As in etcd, the headers of its replies carry no revision.

import { compareIds, nobody, QuorateError, toMemberId } from "../../../base/index.ts";
import type { ReplyBytes, Service, UnaryHandler } from "../../../net/http2/index.ts";
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberPromoteResponse,
  MemberRemoveRequest,
  MemberRemoveResponse,
  MemberUpdateRequest,
  MemberUpdateResponse,
} from "../../../wire/index.ts";
import type { Member, ResponseHeader } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { clientUrlsOf } from "./client-urls.ts";

export function clusterService(api: ApiContext): Service {
  const unary = (
    handle: (api: ApiContext, bytes: Uint8Array) => ReplyBytes | Promise<ReplyBytes>,
  ): { kind: "unary"; handle: UnaryHandler } => ({
    kind: "unary",
    handle: (bytes) => handle(api, bytes),
  });
  return {
    name: "etcdserverpb.Cluster",
    methods: {
      MemberAdd: unary(memberAdd),
      MemberRemove: unary(memberRemove),
      MemberUpdate: unary(memberUpdate),
      MemberPromote: unary(memberPromote),
      MemberList: unary(memberList),
    },
  };
}

async function memberAdd(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  const { peerUrls, isLearner } = MemberAddRequest.decode(bytes);
  checkPeerUrls(peerUrls);
  const member = await api.handle.members.add(peerUrls, isLearner);
  return MemberAddResponse.encode({ ...(await changed(api)), member });
}

async function memberRemove(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  const { id } = MemberRemoveRequest.decode(bytes);
  await api.handle.members.remove(toMemberId(id));
  return MemberRemoveResponse.encode(await changed(api));
}

async function memberUpdate(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  const { id, peerUrls } = MemberUpdateRequest.decode(bytes);
  checkPeerUrls(peerUrls);
  await api.handle.members.update(toMemberId(id), peerUrls);
  return MemberUpdateResponse.encode(await changed(api));
}

async function memberPromote(api: ApiContext, bytes: Uint8Array): Promise<ReplyBytes> {
  const { id } = MemberPromoteRequest.decode(bytes);
  await api.handle.members.promote(toMemberId(id));
  return MemberPromoteResponse.encode(await changed(api));
}

function memberList(api: ApiContext, bytes: Uint8Array): ReplyBytes | Promise<ReplyBytes> {
  const { linearizable } = MemberListRequest.decode(bytes);
  return api.handle.read<ReplyBytes>(nobody, linearizable, (state) =>
    MemberListResponse.encode({ header: api.headerMessage(0), members: listed(state.members()) }),
  );
}

/** What every reply to a change says: the members as they are now, here. */
async function changed(
  api: ApiContext,
): Promise<{ readonly header: ResponseHeader; readonly members: readonly Member[] }> {
  const members = await api.handle.read(nobody, false, (state) => listed(state.members()));
  return { header: api.headerMessage(0), members };
}

function listed(members: readonly Member[]): Member[] {
  return members
    .map((member) => ({ ...member, clientUrls: clientUrlsOf(member) }))
    .sort((a, b) => compareIds(a.id, b.id));
}

/** etcd's rules for the URLs of a member: a scheme, a host and a port, and nothing behind. */
function checkPeerUrls(peerUrls: readonly string[]): void {
  const isGood = (text: string): boolean =>
    /^(https?|unixs?):\/\/(\[[^\]]+\]|[^/:?#]+):\d{1,5}$/.test(text.trim());
  if (peerUrls.length === 0 || !peerUrls.every(isGood)) {
    throw new QuorateError("memberBadUrls");
  }
}
