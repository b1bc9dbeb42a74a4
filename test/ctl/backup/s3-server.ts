// A small S3 server in memory, on loopback. It checks requests as S3 does: the signature (version
// 4), the time, the digest and checksum of the body, the sizes and the list of an upload's parts.

import { createHash, createHmac } from "node:crypto";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { crc32 } from "node:zlib";

export const accessKey = "AKIDEXAMPLE";
export const secretKey = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";
const region = "eu-central-1";
const partBytesMin = 5 * 1024 * 1024;
const skewMsMax = 15 * 60_000;

const sha256 = (bytes: string | Uint8Array): string =>
  createHash("sha256").update(bytes).digest("hex");
const hmac = (key: string | Buffer, text: string): Buffer =>
  createHmac("sha256", key).update(text).digest();
const encoded = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => {
    return `%${sign.charCodeAt(0).toString(16).toUpperCase()}`;
  });

class Refusal extends Error {
  readonly status: number;
  readonly code: string;
  constructor(status: number, code: string) {
    super(code);
    this.status = status;
    this.code = code;
  }
}

interface Reply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  readonly isCut?: true;
}

/** A status, a download that breaks off or has a wrong bit, or an answer that is not S3's. */
export type Fault = 403 | 503 | "cut" | "flip" | "garbage";

export class S3Server implements AsyncDisposable {
  readonly objects = new Map<string, Buffer>();
  /** "LIST", a method, or a method and " part" within an upload, in the order of arrival. */
  readonly calls: string[] = [];
  /** Changes what is stored from now on, as a faulty disk would. */
  damages = false;
  /** What goes wrong with a call; `count` is its number among those of its kind, from 1. */
  fault: (call: string, count: number) => Fault | undefined = () => undefined;
  /** Of all parts that have arrived. */
  readonly partSizes: number[] = [];
  /** The session tokens that were given out for a role, and those that requests had. */
  readonly tokens = { issued: 0, used: new Set<string>() };
  readonly #uploads = new Map<string, Map<number, Buffer>>();
  readonly #server: Server;

  private constructor() {
    this.#server = createServer((request, response) => {
      void this.#answer(request).then(({ status = 200, headers = {}, body = "", isCut }) => {
        response.writeHead(status, { "content-length": Buffer.byteLength(body), ...headers });
        if (isCut) {
          response.write(body.slice(0, 100), () => response.destroy());
        } else {
          response.end(body);
        }
      });
    });
  }

  static async start(): Promise<S3Server> {
    const server = new S3Server();
    await new Promise<void>((resolve) => server.#server.listen(0, "127.0.0.1", resolve));
    return server;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /**
   * For a process of its own, since the SDK reads `process.env`. It takes back whatever AWS's
   * variables say on this machine, so that the SDK reaches nothing but this server.
   */
  get environment(): Record<string, string> {
    const inherited = Object.keys(process.env).filter((name) => name.startsWith("AWS_"));
    return {
      ...Object.fromEntries(inherited.map((name) => [name, ""])),
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_CONFIG_FILE: "/dev/null",
      AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
      AWS_ACCESS_KEY_ID: accessKey,
      AWS_SECRET_ACCESS_KEY: secretKey,
      AWS_REGION: region,
      AWS_ENDPOINT_URL: this.url,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(request: IncomingMessage): Promise<Reply> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) {
      chunks.push(chunk as Buffer);
    }
    try {
      const body = Buffer.concat(chunks);
      const url = new URL(request.url ?? "", this.url);
      if (url.pathname === "/role") {
        return { body: this.#issueToken() };
      }
      checkSignature(request, url, body);
      checkChecksum(request, body);
      this.tokens.used.add(String(request.headers["x-amz-security-token"]));
      return this.#serveWithFaults(request.method ?? "", url, body);
    } catch (error) {
      const { status, code } = error instanceof Refusal ? error : new Refusal(500, String(error));
      const text = `<Error><Code>${code}</Code><Message>refused: ${code}</Message></Error>`;
      return { status, body: text };
    }
  }

  /** As the agent of a container does. The SDK renews what expires within five minutes. */
  #issueToken(): string {
    return JSON.stringify({
      AccessKeyId: accessKey,
      SecretAccessKey: secretKey,
      Token: `token-${++this.tokens.issued}`,
      Expiration: new Date(Date.now() + 60_000),
    });
  }

  #serveWithFaults(method: string, url: URL, body: Buffer): Reply {
    const query = url.searchParams;
    const call = query.has("list-type")
      ? "LIST"
      : query.has("uploadId")
        ? `${method} part`
        : method;
    this.calls.push(call);
    if (call === "PUT part") {
      this.partSizes.push(body.length);
    }
    const fault = this.fault(call, this.calls.filter((each) => each === call).length);
    if (typeof fault === "number") {
      throw new Refusal(fault, fault === 403 ? "AccessDenied" : "SlowDown");
    }
    if (fault === "garbage") {
      return { body: "<html><p>Please sign in" };
    }
    const reply = this.#serve(method, url, body);
    if (fault === "flip") {
      return { body: flipped(reply.body as Buffer, this.calls.length) };
    }
    return fault === "cut" ? { ...reply, isCut: true } : reply;
  }

  #serve(method: string, url: URL, body: Buffer): Reply {
    const [, bucket = "", ...rest] = decodeURIComponent(url.pathname).split("/");
    if (bucket !== "backups") {
      throw new Refusal(404, "NoSuchBucket");
    }
    const key = rest.join("/");
    const query = url.searchParams;
    const uploadId = query.get("uploadId");
    if (method === "GET" && key === "") {
      return { body: this.#list(query) };
    }
    if (method === "POST" && query.has("uploads")) {
      const id = `upload-${this.#uploads.size}`;
      this.#uploads.set(id, new Map());
      return {
        body: `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`,
      };
    }
    if (uploadId !== null) {
      const parts = this.#uploads.get(uploadId);
      if (parts === undefined) {
        throw new Refusal(404, "NoSuchUpload");
      }
      if (method === "DELETE") {
        return { status: 204 };
      }
      if (method === "PUT") {
        parts.set(Number(query.get("partNumber")), body);
        return { headers: { etag: etagOf(body) } };
      }
      const etag = this.#store(key, joined(parts, body.toString()));
      return {
        body: `<CompleteMultipartUploadResult><ETag>${etag}</ETag></CompleteMultipartUploadResult>`,
      };
    }
    if (method === "PUT") {
      return { headers: { etag: this.#store(key, body) } };
    }
    const found = this.objects.get(key);
    if (method === "DELETE") {
      this.objects.delete(key);
      return { status: 204 };
    }
    if (found === undefined) {
      throw new Refusal(404, "NoSuchKey");
    }
    return { body: found };
  }

  #store(key: string, body: Buffer): string {
    this.objects.set(key, this.damages ? flipped(body, 100) : body);
    return etagOf(body);
  }

  /** Two keys a page, so that there are several. */
  #list(query: URLSearchParams): string {
    if (query.get("list-type") !== "2") {
      throw new Refusal(400, "InvalidArgument");
    }
    const after = query.get("continuation-token") ?? "";
    const keys = [...this.objects.keys()]
      .filter((key) => key.startsWith(query.get("prefix") ?? "") && key > after)
      .sort();
    const page = keys.slice(0, 2).map((key) => {
      const body = this.objects.get(key) ?? Buffer.alloc(0);
      const time = "<LastModified>2026-01-01T00:00:00.000Z</LastModified>";
      const rest = `<ETag>${etagOf(body)}</ETag><Size>${body.length}</Size>`;
      return `<Contents><Key>${key}</Key>${time}${rest}</Contents>`;
    });
    const next = keys.length > 2 ? `<NextContinuationToken>${keys[1]}</NextContinuationToken>` : "";
    const head = `<IsTruncated>${keys.length > 2}</IsTruncated>${next}`;
    return `<ListBucketResult>${head}${page.join("")}</ListBucketResult>`;
  }
}

function flipped(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at] = (copy[at] ?? 0) ^ 1;
  return copy;
}

/** A bucket with Object Lock takes no data without one. */
function checkChecksum({ method, headers }: IncomingMessage, body: Buffer): void {
  const given = Buffer.from(String(headers["x-amz-checksum-crc32"] ?? ""), "base64");
  if (method === "PUT" && (given.length !== 4 || given.readUInt32BE() !== crc32(body))) {
    throw new Refusal(400, "InvalidRequest");
  }
}

function etagOf(body: Uint8Array): string {
  return `"${createHash("md5").update(body).digest("hex")}"`;
}

/** The parts that the request names, in its order, as S3 joins them. */
function joined(parts: ReadonlyMap<number, Buffer>, request: string): Buffer {
  const named = [...request.matchAll(/<Part>(.*?)<\/Part>/gs)].map(([, fields = ""]) => {
    const number = /<PartNumber>(\d+)</.exec(fields)?.[1];
    const etag = /<ETag>([^<]+)</.exec(fields)?.[1]?.replaceAll("&quot;", "");
    const part = parts.get(Number(number));
    if (part === undefined || !etagOf(part).includes(etag?.replaceAll('"', "") ?? "none")) {
      throw new Refusal(400, "InvalidPart");
    }
    return { number: Number(number), part };
  });
  if (named.some(({ number }, i) => number <= (named[i - 1]?.number ?? 0))) {
    throw new Refusal(400, "InvalidPartOrder");
  }
  if (named.slice(0, -1).some(({ part }) => part.length < partBytesMin)) {
    throw new Refusal(400, "EntityTooSmall");
  }
  return Buffer.concat(named.map(({ part }) => part));
}

function checkSignature(request: IncomingMessage, url: URL, body: Buffer): void {
  const header = (name: string): string => String(request.headers[name] ?? "");
  const algorithm = "AWS4-HMAC-SHA256 ";
  const fields = Object.fromEntries(
    header("authorization")
      .slice(algorithm.length)
      .split(/, ?/)
      .map((field) => field.split("=") as [string, string]),
  );
  const { Credential = "", SignedHeaders: signed = "", Signature: signature } = fields;
  const [key, day = "", place = "", service, end] = Credential.split("/");
  const isOfS3 = service === "s3" && end === "aws4_request";
  if (!header("authorization").startsWith(algorithm) || !isOfS3 || key !== accessKey) {
    throw new Refusal(403, "InvalidAccessKeyId");
  }
  const digest = header("x-amz-content-sha256");
  if (digest !== sha256(body)) {
    throw new Refusal(400, "XAmzContentSHA256Mismatch");
  }
  const date = header("x-amz-date");
  const time = Date.parse(
    date.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z"),
  );
  if (!(Math.abs(time - Date.now()) < skewMsMax)) {
    throw new Refusal(403, "RequestTimeTooSkewed");
  }
  const names = signed.split(";");
  const mustBeSigned = Object.keys(request.headers).filter((name) => name.startsWith("x-amz-"));
  if (place !== region || !["host", ...mustBeSigned].every((name) => names.includes(name))) {
    throw new Refusal(403, "AccessDenied");
  }
  const query = [...url.searchParams]
    .map(([name, value]) => `${encoded(name)}=${encoded(value)}`)
    .sort()
    .join("&");
  const path = decodeURIComponent(url.pathname).split("/").map(encoded).join("/");
  const lines = names.map((name) => `${name}:${header(name).trim()}\n`).join("");
  const canonical = [request.method, path, query, lines, signed, digest].join("\n");
  const scope = `${day}/${place}/s3/aws4_request`;
  const text = ["AWS4-HMAC-SHA256", date, scope, sha256(canonical)].join("\n");
  const signing = [place, "s3", "aws4_request"].reduce(hmac, hmac(`AWS4${secretKey}`, day));
  if (hmac(signing, text).toString("hex") !== signature) {
    throw new Refusal(403, "SignatureDoesNotMatch");
  }
}
