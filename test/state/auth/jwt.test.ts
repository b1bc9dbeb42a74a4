// Signed tokens of every algorithm, and keys that do not fit. Forged tokens are in
// test/conformance/auth/auth-sessions.test.ts.

import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { describe, expect, it } from "vitest";
import { JwtTokens } from "../../../src/admission/index.ts";

type Kind = "rsa" | "P-256" | "P-384" | "P-521" | "ed25519" | "secret";
const kinds: Readonly<Record<string, Kind>> = {
  RS256: "rsa",
  RS384: "rsa",
  RS512: "rsa",
  PS256: "rsa",
  PS384: "rsa",
  PS512: "rsa",
  ES256: "P-256",
  ES384: "P-384",
  ES512: "P-521",
  EdDSA: "ed25519",
  HS256: "secret",
  HS384: "secret",
  HS512: "secret",
};

function makePair(kind: Kind): { readonly privateKey: KeyObject; readonly publicKey: KeyObject } {
  switch (kind) {
    case "rsa":
      return generateKeyPairSync("rsa", { modulusLength: 2048 });
    case "ed25519":
      return generateKeyPairSync("ed25519");
    default:
      return generateKeyPairSync("ec", { namedCurve: kind });
  }
}

const keys = new Map<
  Kind,
  { readonly secret: Uint8Array; readonly open: Uint8Array | undefined }
>();
for (const kind of new Set(Object.values(kinds))) {
  if (kind === "secret") {
    keys.set(kind, { secret: Buffer.from("a secret of some length"), open: undefined });
  } else {
    const { privateKey, publicKey } = makePair(kind);
    keys.set(kind, {
      secret: Buffer.from(privateKey.export({ type: "pkcs8", format: "pem" })),
      open: Buffer.from(publicKey.export({ type: "spki", format: "pem" })),
    });
  }
}

const ttlMs = 60_000;

function tokens(
  method: string,
  kind: Kind,
  nowMs = (): number => 0,
  withSecret = true,
): Promise<JwtTokens> {
  const { secret, open } = keys.get(kind) ?? { secret: undefined, open: undefined };
  const privateKey = withSecret ? secret : undefined;
  return JwtTokens.open({ signMethod: method, privateKey, publicKey: open, ttlMs }, nowMs);
}

async function callerOf(jwt: JwtTokens, token = ""): Promise<unknown> {
  await jwt.verify(token);
  return jwt.callerOf(token);
}

function withKeys(
  signMethod: string,
  privateKey?: Uint8Array,
  publicKey?: Uint8Array,
): Promise<JwtTokens> {
  return JwtTokens.open({ signMethod, privateKey, publicKey, ttlMs }, () => 0);
}

function pemOf(key: KeyObject): Buffer {
  return Buffer.from(key.export({ type: "pkcs8", format: "pem" }));
}

describe.each(Object.entries(kinds))("%s", (method, kind) => {
  it("signs what it verifies, until it is too late", async () => {
    let nowMs = 5_000;
    const jwt = await tokens(method, kind, () => nowMs);
    const token = (await jwt.sign("ali\u{1f600}", 7)) ?? "";
    const [head = ""] = token.split(".");
    expect(JSON.parse(Buffer.from(head, "base64url").toString())).toEqual({
      alg: method,
      typ: "JWT",
    });
    const caller = { user: "ali\u{1f600}", authRevision: 7 };
    expect(await callerOf(jwt, token)).toEqual(caller);
    nowMs += ttlMs - 1;
    expect(await callerOf(jwt, token)).toEqual(caller);
    nowMs += 1;
    expect(await callerOf(jwt, token)).toBeUndefined();
    expect(await callerOf(await tokens(method, kind, () => nowMs), token)).toBeUndefined();
  });

  it("takes nothing that another key or algorithm signed", async () => {
    const jwt = await tokens(method, kind);
    const token = (await jwt.sign("u", 1)) ?? "";
    for (const [other, otherKind] of Object.entries(kinds)) {
      expect(await callerOf(await tokens(other, otherKind), token)).toEqual(
        other === method ? { user: "u", authRevision: 1 } : undefined,
      );
    }
    const cut = `${token.slice(0, -4)}${token.at(-4) === "A" ? "B" : "A"}${token.slice(-3)}`;
    expect(await callerOf(jwt, cut)).toBeUndefined();
  });

  it("refuses keys of any other kind", async () => {
    for (const [other, { secret, open }] of keys) {
      if (other !== kind && kind !== "secret" && other !== "secret") {
        await expect(withKeys(method, secret)).rejects.toThrow(`another kind than ${method} needs`);
        await expect(withKeys(method, undefined, open)).rejects.toThrow(
          `another kind than ${method} needs`,
        );
      }
    }
  });
});

it("verifies a token once, and keeps one that is in use while others are evicted", async () => {
  const jwt = await tokens("HS256", "secret");
  const [used = "", idle = ""] = [await jwt.sign("used", 1), await jwt.sign("idle", 1)];
  expect(jwt.callerOf(used)).toBeUndefined();
  expect(jwt.verify(used)).toBe(jwt.verify(used));
  await Promise.all([jwt.verify(used), jwt.verify(idle)].filter((each) => each !== undefined));
  for (let i = 0; i < 1_300; i++) {
    await callerOf(jwt, await jwt.sign("n".repeat(5_000), 1));
    expect(jwt.verify(used)).toBeUndefined();
  }
  expect(jwt.callerOf(idle)).toBeUndefined();
  expect(await callerOf(jwt, idle)).toEqual({ user: "idle", authRevision: 1 });
});

describe("keys", () => {
  it("of which only the public one is there verify and do not sign", async () => {
    const token = await (await tokens("ES256", "P-256")).sign("u", 1);
    const verifier = await tokens("ES256", "P-256", () => 0, false);
    expect(verifier.sign("u", 1)).toBeUndefined();
    expect(await callerOf(verifier, token)).toEqual({ user: "u", authRevision: 1 });
  });

  it("that do not belong together, are broken or too short are refused, and not shown", async () => {
    const other = pemOf(makePair("P-256").privateKey);
    await expect(withKeys("ES256", other, keys.get("P-256")?.open)).rejects.toThrow(
      "do not belong together",
    );
    await expect(withKeys("ES256", Buffer.from("-----BEGIN hunter2-----"))).rejects.toThrow(
      /^priv-key cannot be used: it holds no valid unencrypted private key in PEM format$/,
    );
    const short = pemOf(generateKeyPairSync("rsa", { modulusLength: 1024 }).privateKey);
    await expect(withKeys("RS256", short)).rejects.toThrow(
      "RS256 needs a key of at least 2048 bits",
    );
  });

  it("must be there, for an algorithm that is known", async () => {
    for (const [signMethod, message] of [
      ["HS256", "HS256 needs priv-key"],
      ["RS256", "RS256 needs priv-key or pub-key"],
      ["none", "sign-method must be one of"],
      ["", "sign-method must be one of"],
      ["constructor", "sign-method must be one of"],
    ] as const) {
      await expect(withKeys(signMethod)).rejects.toThrow(message);
    }
  });
});

it("keeps a retained token while newer ones displace the others", async () => {
  const jwt = await tokens("HS256", "secret");
  const [retained = "", other = ""] = [await jwt.sign("ada", 1), await jwt.sign("bob", 1)];
  await Promise.all([jwt.verify(retained), jwt.verify(other)]);
  jwt.retain(retained);
  jwt.retain(retained)?.();
  jwt.retain(other)?.();
  for (let count = 0; count < 1_200; count++) {
    await callerOf(jwt, await jwt.sign("u".repeat(5_800), 1));
  }
  expect(jwt.callerOf(other)).toBeUndefined();
  expect(jwt.callerOf(retained)).toEqual({ user: "ada", authRevision: 1 });
});
