// quoratepb.AccessKeys: creates, lists and deletes the keys with which users sign the requests of
// DynamoDB's API. The member that is asked chooses the secret, and tells it only once.

import { randomBytes } from "node:crypto";
import { expectKind } from "../../../admission/index.ts";
import { permit, QuorateError } from "../../../base/index.ts";
import type { CallContext, ReplyBytes, Service } from "../../../net/http2/index.ts";
import {
  AccessKeyCreateRequest,
  AccessKeyCreateResponse,
  AccessKeyCreation,
  AccessKeyDeleteRequest,
  AccessKeyListRequest,
  AccessKeyListResponse,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";

export function accessKeyService(api: ApiContext): Service {
  return {
    name: "quoratepb.AccessKeys",
    methods: {
      AccessKeyCreate: { kind: "unary", handle: (bytes, call) => create(api, bytes, call) },
      AccessKeyList: { kind: "unary", handle: (bytes, call) => list(api, bytes, call) },
      AccessKeyDelete: { kind: "unary", handle: (bytes, call) => remove(api, bytes, call) },
    },
  };
}

async function create(api: ApiContext, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
  const { user } = AccessKeyCreateRequest.decode(bytes);
  // As long as AWS's, for tools that check that. The prefix tells them from AWS's own.
  const id = `QK${randomBytes(9).toString("hex").toUpperCase()}`;
  const secret = randomBytes(30).toString("base64");
  const key = { id, secret, createdMs: Math.floor(api.clock.wallMs()) };
  const creation = AccessKeyCreation.encode({ user, key });
  const result = await api.handle.propose("accessKeyCreate", creation, api.callerOf(call));
  const header = api.headerMessage(expectKind(result, "done").revision);
  return AccessKeyCreateResponse.encode({ header, id, secret });
}

function list(
  api: ApiContext,
  bytes: Uint8Array,
  call: CallContext,
): ReplyBytes | Promise<ReplyBytes> {
  const { user: asked } = AccessKeyListRequest.decode(bytes);
  const caller = api.callerOf(call);
  return api.handle.read<ReplyBytes>(caller, true, ({ auth, store }) => {
    permit(auth.checkRoot(caller));
    if (asked !== "" && auth.user(asked) === undefined) {
      throw new QuorateError("userNotFound");
    }
    const keys = (asked === "" ? auth.userNames() : [asked]).flatMap((user) =>
      (auth.user(user)?.accessKeys ?? []).map(({ id, createdMs }) => ({ id, user, createdMs })),
    );
    return AccessKeyListResponse.encode({ header: api.headerMessage(store.revision), keys });
  });
}

async function remove(api: ApiContext, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
  const request = AccessKeyDeleteRequest.encode(AccessKeyDeleteRequest.decode(bytes));
  const result = await api.handle.propose("accessKeyDelete", request, api.callerOf(call));
  return api.headerField(expectKind(result, "done").revision);
}
