// Determines who makes a request, and applies protected mode and the limit on its rate.
//
// Without users any signature is taken, and so is none. With users it must be that of an access
// key. Programs that have no key, such as quoratectl, send `Authorization: Bearer` with a token of
// etcd's API. As at the JSON gateway, a client certificate names no user: it may be that of a proxy
// that calls for anybody.

import {
  AccessKeyLogin,
  type Admission,
  ConnectedClient,
  protectedModeText,
} from "../../../admission/index.ts";
import { type Caller, nobody } from "../../../base/index.ts";
import type { HttpRequest } from "../../../net/http2/contract.ts";
import { DynamoDbError } from "../errors.ts";
import { type Signature, signatureOf } from "./signature.ts";
import { verify } from "./verification.ts";

export interface Identity {
  readonly caller: Caller;
  readonly region: string;
}

/** For a request that names none, or one that could not stand in an ARN. */
const defaultRegion = "us-east-1";
const regionPattern = /^[\w-]{1,64}$/;
const bearer = "Bearer";

export const unrecognizedClient: DynamoDbError = new DynamoDbError(
  "UnrecognizedClientException",
  "The security token included in the request is invalid.",
);

/** Throws or rejects with DynamoDbError or QuorateError. */
export function identify(admission: Admission, request: HttpRequest): Identity | Promise<Identity> {
  const joining = admission.untilJoined();
  return joining?.then(() => identifyNow(admission, request)) ?? identifyNow(admission, request);
}

/** Throws for nobody while authentication is on. */
function loggedIn({ handle }: Admission, caller: Caller): Caller {
  if (handle.auth.checkLogin(caller) !== undefined) {
    throw new DynamoDbError(
      "MissingAuthenticationTokenException",
      "Request is missing Authentication Token",
    );
  }
  return caller;
}

function identifyNow(admission: Admission, request: HttpRequest): Identity | Promise<Identity> {
  const { address, isLocalOrCertified = false } = request.peer;
  const client = new ConnectedClient(admission, { address, isLocalOrCertified });
  const authorization = request.header("authorization");
  const isBearer = authorization?.startsWith(bearer) === true;
  const signature = isBearer ? undefined : signatureOf(request, authorization);
  const region =
    signature && regionPattern.test(signature.region) ? signature.region : defaultRegion;
  if (!admission.handle.auth.enabled) {
    return { caller: anonymous(client), region };
  }
  const token = authorization?.slice(bearer.length).trim() || undefined;
  const found =
    signature === undefined
      ? admission.authenticate({ address, token })
      : signerOf(admission, client, request, signature);
  return found.then((caller) => ({ caller: loggedIn(admission, caller), region }));
}

function anonymous(client: ConnectedClient): Caller {
  if (client.isDenied) {
    throw new DynamoDbError("AccessDeniedException", protectedModeText);
  }
  client.checkRate();
  return nobody;
}

/** A request counts for the rate of its user only if its signature holds; else for its host. */
async function signerOf(
  admission: Admission,
  client: ConnectedClient,
  request: HttpRequest,
  signature: Signature,
): Promise<Caller> {
  const { handle, clock } = admission;
  const { accessKeyId } = signature;
  if (handle.auth.accessKey(accessKeyId) === undefined) {
    client.checkRate();
    // It may have been created just now, through another member.
    await admission.catchUp();
  }
  if (!handle.auth.enabled) {
    return anonymous(client);
  }
  const key = handle.auth.accessKey(accessKeyId);
  if (key === undefined) {
    throw unrecognizedClient;
  }
  try {
    await verify(request, signature, key.secret, clock.wallMs());
  } catch (error) {
    client.checkRate();
    throw error;
  }
  client.login = new AccessKeyLogin(accessKeyId);
  client.checkRate();
  return client.caller;
}
