// Computes the signature that a request should have, with AWS's library.
//
// The library's public methods sign for a client: they add and move headers, and choose which to
// sign. A server must take the request as it came, so this uses the steps of their base class.

import { createHash, createHmac, type Hash, type Hmac } from "node:crypto";
import { createRequire } from "node:module";
import type * as SignatureLibrary from "@smithy/signature-v4";
import { algorithm, type Signature } from "./signature.ts";

/** What is signed of a request. */
export interface SignedContent {
  readonly path: string;
  readonly query: Readonly<Record<string, string[]>>;
  readonly headers: Readonly<Record<string, string>>;
  /** SHA-256, in hexadecimal digits. */
  readonly bodyHash: string;
  /** Like "20270131T235959Z". */
  readonly time: string;
}

interface Signer {
  digestOf(content: SignedContent, signature: Signature, secret: string): Promise<Buffer>;
}

/** As the library wants it: with a key it is an HMAC. */
class Sha256 {
  readonly #hash: Hash | Hmac;

  constructor(key?: unknown) {
    this.#hash =
      key === undefined ? createHash("sha256") : createHmac("sha256", key as string | Uint8Array);
  }

  update(data: unknown): void {
    this.#hash.update(data as Uint8Array);
  }

  digest(): Promise<Uint8Array> {
    return Promise.resolve(this.#hash.digest());
  }
}

function makeSigner(): Signer {
  const library = createRequire(import.meta.url)("@smithy/signature-v4") as typeof SignatureLibrary;
  class RequestSigner extends library.SignatureV4Base implements Signer {
    constructor() {
      const credentials = { accessKeyId: "", secretAccessKey: "" };
      super({ service: "", region: "", credentials, sha256: Sha256 });
    }

    async digestOf(
      { path, query, headers, bodyHash, time }: SignedContent,
      { accessKeyId, day, region, service }: Signature,
      secretAccessKey: string,
    ): Promise<Buffer> {
      const request = { method: "POST", protocol: "", hostname: "", path, query, headers };
      const names = new Set(Object.keys(headers));
      const canonicalHeaders = library.getCanonicalHeaders(request, undefined, names);
      const canonical = this.createCanonicalRequest(request, canonicalHeaders, bodyHash);
      const scope = library.createScope(day, region, service);
      const text = await this.createStringToSign(time, scope, canonical, algorithm);
      const credentials = { accessKeyId, secretAccessKey };
      const key = await library.getSigningKey(Sha256, credentials, day, region, service);
      return createHmac("sha256", key).update(text).digest();
    }
  }
  return new RequestSigner();
}

let signer: Signer | undefined;

export function expectedDigestOf(
  content: SignedContent,
  signature: Signature,
  secret: string,
): Promise<Buffer> {
  // Loaded at the first use, since that would slow every start.
  signer ??= makeSigner();
  return signer.digestOf(content, signature, secret);
}
