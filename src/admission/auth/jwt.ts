// Signs and verifies JSON web tokens with etcd's claims: username, revision and exp. The algorithm
// is the one that the operator configured; a token's header cannot select another.
//
// jose verifies asynchronously, while callers are resolved synchronously on every request. So
// `verify` puts a token into a cache once, and `callerOf` reads only that cache.

import { createPrivateKey, createPublicKey, type KeyObject, randomUUID } from "node:crypto";
import type * as Jose from "jose";
import type { Caller } from "../../base/index.ts";

const signMethods = [
  ...["RS", "PS", "ES", "HS"].flatMap((family) => [256, 384, 512].map((bits) => family + bits)),
  "EdDSA",
];
/** RFC 7518, section 3.3. */
const rsaBitsMin = 2048;
const tokenLengthMax = 8192;
/** Characters of tokens in one generation of the cache: about 8,000 tokens of RS256. */
const generationLengthMax = 4 * 1024 * 1024;

export interface JwtOptions {
  /** One of RFC 7518's names: RS256, ES384, PS512, EdDSA, HS256 ... */
  readonly signMethod: string;
  /** PEM; not used for HMAC. */
  readonly publicKey: Uint8Array | undefined;
  /** PEM, or the secret itself for HMAC. Without it tokens are verified but not issued. */
  readonly privateKey: Uint8Array | undefined;
  readonly ttlMs: number;
}

interface Keys {
  readonly signing: Jose.KeyInput | undefined;
  readonly verifying: Jose.KeyInput;
}

interface Verified {
  readonly caller: Caller;
  readonly expiresMs: number;
}

export class JwtTokens {
  readonly #jose: typeof Jose;
  readonly #options: JwtOptions;
  readonly #keys: Keys;
  readonly #wallMs: () => number;
  /** Two generations, so that a token in use outlasts thousands of newer ones. */
  #recent = new Map<string, Verified>();
  #older = new Map<string, Verified>();
  #recentLength = 0;
  readonly #retained = new Map<string, { readonly verified: Verified; holders: number }>();
  readonly #verifying = new Map<string, Promise<void>>();

  /** Rejects unusable options with a message for the operator, which never quotes a key. */
  static async open(options: JwtOptions, wallMs: () => number): Promise<JwtTokens> {
    const jose = await import("jose");
    return new JwtTokens(jose, options, await importKeys(jose, options), wallMs);
  }

  private constructor(jose: typeof Jose, options: JwtOptions, keys: Keys, wallMs: () => number) {
    this.#jose = jose;
    this.#options = options;
    this.#keys = keys;
    this.#wallMs = wallMs;
  }

  /** A new token for `user`; undefined without a private key. */
  sign(user: string, authRevision: number): Promise<string> | undefined {
    const { signMethod, ttlMs } = this.#options;
    const { signing } = this.#keys;
    const exp = Math.floor((this.#wallMs() + ttlMs) / 1000);
    // The id distinguishes two logins within one second, for a sign-out.
    const claims = { exp, jti: randomUUID(), revision: authRevision, username: user };
    const header = { alg: signMethod, typ: "JWT" };
    return signing && new this.#jose.SignJWT(claims).setProtectedHeader(header).sign(signing);
  }

  /** Resolves when `callerOf` can answer for `token`; undefined if it can already. */
  verify(token: string): Promise<void> | undefined {
    if (token.length > tokenLengthMax || this.#cached(token) !== undefined) {
      return undefined;
    }
    return this.#verifying.getOrInsertComputed(token, () =>
      this.#verify(token).finally(() => this.#verifying.delete(token)),
    );
  }

  /** The caller of a token that `verify` has accepted and that has not expired since. */
  callerOf(token: string): Caller | undefined {
    const verified = this.#cached(token);
    return verified && this.#wallMs() < verified.expiresMs ? verified.caller : undefined;
  }

  /** Keeps a verified token from eviction, until the returned function is called. */
  retain(token: string): (() => void) | undefined {
    const verified = this.#cached(token);
    if (verified === undefined) {
      return undefined;
    }
    const entry = this.#retained.getOrInsert(token, { verified, holders: 0 });
    entry.holders++;
    return () => {
      if (--entry.holders === 0) {
        this.#retained.delete(token);
      }
    };
  }

  async #verify(token: string): Promise<void> {
    const { jwtVerify, errors } = this.#jose;
    try {
      const { payload } = await jwtVerify(token, this.#keys.verifying, {
        algorithms: [this.#options.signMethod],
        currentDate: new Date(this.#wallMs()),
      });
      const { username: user, revision, exp } = payload;
      const isRevision = typeof revision === "number" && Number.isSafeInteger(revision);
      if (typeof user === "string" && user !== "" && isRevision && revision >= 1 && exp) {
        this.#cache(token, { caller: { user, authRevision: revision }, expiresMs: exp * 1000 });
      }
    } catch (error) {
      if (!(error instanceof errors.JOSEError)) {
        throw error;
      }
    }
  }

  #cached(token: string): Verified | undefined {
    const recent = this.#recent.get(token);
    const verified = recent ?? this.#older.get(token) ?? this.#retained.get(token)?.verified;
    if (recent === undefined && verified !== undefined) {
      this.#cache(token, verified);
    }
    return verified;
  }

  #cache(token: string, verified: Verified): void {
    if (this.#recentLength >= generationLengthMax) {
      this.#older = this.#recent;
      this.#recent = new Map();
      this.#recentLength = 0;
    }
    this.#recent.set(token, verified);
    this.#recentLength += token.length;
  }
}

async function importKeys(jose: typeof Jose, options: JwtOptions): Promise<Keys> {
  const { signMethod } = options;
  if (!signMethods.includes(signMethod)) {
    throw new Error(`sign-method must be one of ${signMethods.join(", ")}`);
  }
  if (signMethod.startsWith("HS")) {
    if (options.privateKey === undefined || options.privateKey.length === 0) {
      throw new Error(`${signMethod} needs priv-key, a file with the secret`);
    }
    return { signing: options.privateKey, verifying: options.privateKey };
  }
  const signing = options.privateKey && parseKey("priv-key", options.privateKey);
  const derived = signing && createPublicKey(signing);
  const publicKey = options.publicKey ? parseKey("pub-key", options.publicKey) : derived;
  if (publicKey === undefined) {
    throw new Error(`${signMethod} needs priv-key or pub-key`);
  }
  if (derived !== undefined && !publicKey.equals(derived)) {
    throw new Error("pub-key and priv-key do not belong together");
  }
  const spki = publicKey.export({ type: "spki", format: "pem" });
  const verifying = await jose.importSPKI(spki, signMethod).catch(() => {
    throw new Error(`the key is of another kind than ${signMethod} needs`);
  });
  if ((publicKey.asymmetricKeyDetails?.modulusLength ?? rsaBitsMin) < rsaBitsMin) {
    throw new Error(`${signMethod} needs a key of at least ${rsaBitsMin} bits`);
  }
  return { signing, verifying };
}

function parseKey(option: "priv-key" | "pub-key", pem: Uint8Array): KeyObject {
  try {
    return (option === "priv-key" ? createPrivateKey : createPublicKey)(Buffer.from(pem));
  } catch {
    // OpenSSL's message may quote the file.
    const kind = option === "priv-key" ? "unencrypted private key" : "public key";
    throw new Error(`${option} cannot be used: it holds no valid ${kind} in PEM format`);
  }
}
