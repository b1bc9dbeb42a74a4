// Certificates as we make and read them, checked by Node's own reader (and openssl, if it is here).

import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SeededRng, silentLogger } from "../../src/base/index.ts";
import { TextError } from "../../src/base/text/text-file.ts";
import { addressRefusal, readTlsShape, withSelfSigned } from "../../src/tls/index.ts";
import { readRevocationLists } from "../../src/tls/revocation.ts";
import { CertificateFolder, revocationListPem } from "../support/certificates.ts";
import { tlsSettings } from "./settings.ts";
import { chosenSeed } from "../support/seed.ts";

let folder: CertificateFolder;
beforeEach(() => {
  folder = new CertificateFolder();
});
afterEach(() => folder[Symbol.dispose]());

describe("certificates", () => {
  it("self-signed are kept, and made anew when they ended or have another name", async () => {
    const dataDir = mkdtempSync(join(tmpdir(), "quorate-auto-"));
    const make = async (hosts: string[], validityYears = 2): Promise<string> => {
      const options = { dataDir, hosts, validityYears };
      const { certFile } = await withSelfSigned(tlsSettings({ auto: true }), options, silentLogger);
      return readFileSync(certFile, "utf8");
    };
    const first = await make(["127.0.0.1"]);
    expect(await make(["127.0.0.1"])).toBe(first);
    expect(Date.parse(new X509Certificate(first).validTo)).toBeGreaterThan(
      Date.now() + 729 * 86_400_000,
    );
    const keyFile = join(dataDir, "fixtures/client/key.pem");
    expect(statSync(keyFile).mode & 0o777).toBe(0o600);
    const second = await make(["127.0.0.1", "db.example"]);
    expect(second).not.toBe(first);
    // As a power cut may leave it.
    writeFileSync(keyFile, "");
    expect(await make(["127.0.0.1"])).not.toBe(second);
    writeFileSync(
      join(dataDir, "fixtures/client/cert.pem"),
      folder.authority("ca").leaf("old", { days: -1, hosts: ["127.0.0.1"] }).cert,
    );
    expect(new X509Certificate(await make(["127.0.0.1"])).subject).toBe("O=etcd");
    expect(new X509Certificate(await make(["lasting.example"], 9_000)).validTo).toContain("9999");
    const addresses = ["::", "fd00::1:0:2", "::ffff:10.0.0.1", "0.0.0.0"];
    const named = new X509Certificate(await make(addresses));
    expect(addresses.map((address) => named.checkIP(address))).toEqual(addresses);
    rmSync(dataDir, { recursive: true });
  });
});

describe("revocation lists", () => {
  it("give their serial numbers, from DER and from PEM", () => {
    const ca = folder.authority("ca");
    const list = ca.revocationList([7, 200]);
    expect([...readRevocationLists(list)]).toEqual(["7", "c8"]);
    const both = revocationListPem(list) + revocationListPem(ca.revocationList([9]));
    expect([...readRevocationLists(Buffer.from(both))]).toEqual(["7", "c8", "9"]);
    expect([...readRevocationLists(ca.revocationList([]))]).toEqual([]);
  });

  it("fail in one way only, however damaged", () => {
    const seed = chosenSeed();
    const rng = new SeededRng(seed);
    const list = folder.authority("ca").revocationList([7, 200, 3]);
    for (let i = 0; i < 2_000; i++) {
      const damaged = Buffer.from(list.subarray(0, rng.below(list.length) + 1));
      for (let bytes = rng.below(4); bytes > 0; bytes--) {
        damaged[rng.below(damaged.length)] = rng.below(256);
      }
      try {
        readRevocationLists(damaged);
      } catch (error) {
        expect(error instanceof RangeError || error instanceof TextError, `seed ${seed}`).toBe(
          true,
        );
      }
    }
  });

  it("are refused when they are none", () => {
    const certificate = Buffer.from(folder.authority("ca").cert);
    const list = folder.authority("ca").revocationList([7]);
    for (const bytes of [Buffer.alloc(0), Buffer.from("no"), certificate, list.subarray(0, 40)]) {
      expect(() => readRevocationLists(bytes)).toThrow(RangeError);
    }
  });
});

describe("the address of a member", () => {
  const resolver = {
    addressesOf: (name: string) =>
      name === "a.example" ? Promise.resolve(["10.0.0.1"]) : Promise.reject(new Error("ENOTFOUND")),
    namesOf: (address: string) =>
      address === "10.0.0.9" ? Promise.resolve(["n9.b.example."]) : Promise.resolve([]),
  };
  const from = (hosts: readonly string[], address: string): Promise<string | undefined> => {
    const { cert } = folder.authority("ca").leaf("peer", { hosts });
    return addressRefusal(new X509Certificate(cert), address, resolver);
  };

  it("is one of its certificate's addresses or names", async () => {
    expect(await from([], "10.0.0.3")).toBeUndefined();
    expect(await from(["10.0.0.1"], "::ffff:10.0.0.1")).toBeUndefined();
    expect(await from(["a.example"], "10.0.0.1")).toBeUndefined();
    expect(await from(["*.b.example"], "10.0.0.9")).toBeUndefined();
    expect(await from(["n9.b.example", "10.0.0.1"], "10.0.0.9")).toBeUndefined();
  });

  it("is found by one lookup while another takes for ever", async () => {
    const { cert } = folder.authority("ca").leaf("peer", { hosts: ["a.example"] });
    const slow = { ...resolver, namesOf: () => new Promise<string[]>(() => undefined) };
    expect(await addressRefusal(new X509Certificate(cert), "10.0.0.1", slow)).toBeUndefined();
  });

  it("is refused otherwise", async () => {
    expect(await from(["10.0.0.1"], "10.0.0.2")).toBe("certificate is not valid for 10.0.0.2");
    expect(await from(["a.example", "c.example"], "10.0.0.2")).toBe(
      '10.0.0.2 does not match any of DNSNames ["a.example","c.example"]',
    );
    expect(await from(["*.b.example"], "10.0.0.1")).toContain("does not match");
  });
});

describe("versions and suites", () => {
  it("go by etcd's names", () => {
    expect(readTlsShape("", "", [])).toEqual({
      minVersion: "TLSv1.2",
      maxVersion: "TLSv1.3",
      ciphers: undefined,
    });
    const { ciphers } = readTlsShape("TLS1.2", "TLS1.3", [
      "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    ]);
    expect(ciphers).toContain("ECDHE-ECDSA-AES256-GCM-SHA384:TLS_AES_128_GCM_SHA256");
  });

  it("are refused in etcd's words", () => {
    expect(() => readTlsShape("TLS1.1", "", [])).toThrow(
      'unexpected TLS version "TLS1.1" (must be one of: TLS1.2, TLS1.3)',
    );
    expect(() => readTlsShape("TLS1.3", "TLS1.2", [])).toThrow(
      "min version (TLS1.3) is greater than max version (TLS1.2)",
    );
    expect(() => readTlsShape("constructor", "", [])).toThrow("unexpected TLS version");
    expect(() => readTlsShape("", "", ["constructor"])).toThrow("unexpected TLS cipher suite");
    const suite = "TLS_RSA_WITH_RC4_128_SHA";
    expect(() => readTlsShape("", "", [suite])).toThrow(`unexpected TLS cipher suite "${suite}"`);
    expect(() => readTlsShape("TLS1.3", "", ["TLS_AES_128_GCM_SHA256"])).toThrow(
      "cipher suites cannot be configured when only TLS1.3 is enabled",
    );
  });
});
