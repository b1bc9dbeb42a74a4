// DynamoDB's API on the client port of the cluster. quoratectl has no access key: the member knows
// it by the token of its user. As for the JSON gateway, a certificate names no user.

import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { ClientError, Tokens } from "../../../client/transport/index.ts";
import { addressOf, socketTo } from "../../address.ts";
import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import {
  ApiError,
  isApiError,
  isJsonObject,
  type Json,
  type TableApi,
  withBackoff,
} from "./api.ts";

/** A member may be busy for some seconds, as while its leader changes. */
const answerMsMin = 30_000;
/** For how long a transfer that has begun waits for a cluster that does not serve. */
const outageMsMax = 60_000;
const server = "the cluster";

interface Cluster extends Pick<Context, "connection" | "client" | "timeoutMs"> {
  /** Its tables take the writes of nobody else. */
  readonly isMirrored?: boolean;
}

export class ClusterTables implements TableApi, Disposable {
  readonly #context: Cluster;
  readonly #interruption: AbortSignal;
  readonly #tokens = new Tokens(() => this.#logIn());
  /** One for each endpoint. */
  readonly #agents: readonly Agent[];
  #current = 0;
  #hasAnswered = false;

  constructor(context: Cluster, interruption: AbortSignal) {
    const { endpoints, tls } = context.connection;
    this.#context = context;
    this.#interruption = interruption;
    this.#agents = endpoints.map((endpoint) =>
      Object.assign(new Agent({ keepAlive: true }), {
        createConnection: () => socketTo(addressOf(endpoint, tls)).setNoDelay(true),
      }),
    );
  }

  [Symbol.dispose](): void {
    this.#agents.forEach((agent) => agent.destroy());
  }

  /** For what may take effect twice. It goes on at another endpoint if one fails. */
  call<Reply = Json>(
    operation: string,
    input: Json,
    service = "DynamoDB_20120810",
  ): Promise<Reply> {
    let [asked, failures] = [this.#current, 0];
    const attempt = (): Promise<Reply> => {
      asked = this.#current;
      return this.#send(`${service}.${operation}`, input);
    };
    const patienceMs = (error: unknown): number => {
      if (!isOutage(error)) {
        return 0;
      }
      this.#current = (asked + 1) % this.#agents.length;
      const isUnreachable = !this.#hasAnswered && ++failures >= this.#agents.length;
      return isUnreachable ? 0 : outageMsMax;
    };
    return withBackoff(attempt, patienceMs, this.#interruption);
  }

  /** For what must take effect once, at the endpoint that has answered last. */
  callOnce<Reply = Json>(
    operation: string,
    input: Json,
    service = "DynamoDB_20120810",
  ): Promise<Reply> {
    const attempt = (): Promise<Reply> => this.#send(`${service}.${operation}`, input);
    return withBackoff(attempt, () => 0, this.#interruption);
  }

  /** Even after an interrupt. */
  async tell(operation: string, input: Json, service: string): Promise<void> {
    const signal = AbortSignal.timeout(this.#context.timeoutMs);
    await this.#send(`${service}.${operation}`, input, signal).catch(() => undefined);
  }

  async #logIn(): Promise<string | undefined> {
    const { auth, token } = this.#context.connection;
    if (auth === undefined) {
      return token;
    }
    try {
      const login = { name: auth.username, password: auth.password };
      return (await this.#context.client.authenticate(login)).token;
    } catch (error) {
      if (error instanceof ClientError && error.code === "authNotEnabled") {
        return undefined;
      }
      throw error;
    }
  }

  async #send<Reply>(target: string, input: Json, signal = this.#interruption): Promise<Reply> {
    const body = JSON.stringify(input);
    const token = await this.#tokens.current();
    try {
      return (await this.#post(target, body, token, signal)) as Reply;
    } catch (error) {
      if (!isApiError(error, "UnrecognizedClientException")) {
        throw error;
      }
      this.#tokens.refuse(token);
      return (await this.#post(target, body, await this.#tokens.current(), signal)) as Reply;
    }
  }

  async #post(
    target: string,
    body: string,
    token: string | undefined,
    signal: AbortSignal,
  ): Promise<Json> {
    const { endpoints, tls, callTimeoutMs = 0 } = this.#context.connection;
    const endpoint = endpoints[this.#current] ?? "";
    const { host, port } = addressOf(endpoint, tls);
    const headers = {
      "content-type": "application/x-amz-json-1.0",
      "x-amz-target": target,
      authorization: `Bearer ${token ?? ""}`,
      ...(this.#context.isMirrored === true && { "x-quorate-mirror": "true" }),
    };
    const agent = this.#agents[this.#current];
    const timeout = Math.max(answerMsMin, callTimeoutMs);
    let status: number;
    let answer: string;
    try {
      const sent = request({ host, port, agent, method: "POST", headers, signal, timeout });
      sent.on("timeout", () => sent.destroy(new Error("no answer in time")));
      // Once the reply has begun, reading it reports the error.
      sent.on("error", () => undefined).end(body);
      const [reply] = (await once(sent, "response")) as [IncomingMessage];
      [status, answer] = [reply.statusCode ?? 0, await text(reply)];
    } catch (error) {
      throw new CommandError(exitCodes.badConnection, `${endpoint}: ${textOf(error)}`);
    }
    this.#hasAnswered = true;
    return replyOf(endpoint, status, answer);
  }
}

function isOutage(error: unknown): boolean {
  return error instanceof ApiError
    ? error.status >= 500
    : error instanceof CommandError && error.exitCode === exitCodes.badConnection;
}

function replyOf(endpoint: string, status: number, answer: string): Json {
  let reply: unknown;
  try {
    reply = JSON.parse(answer);
  } catch {
    // A proxy's page, or what a server without tables says.
  }
  if (isJsonObject(reply) && status === 200) {
    return reply;
  }
  const fields = (isJsonObject(reply) ? reply : {}) as Readonly<Record<string, string | undefined>>;
  const type = fields["__type"]?.replace(/.*#/, "");
  if (type === undefined) {
    const hint = "tables need members of Quorate 0.3.0 or later that serve DynamoDB on this port";
    throw new ApiError(endpoint, status, `HTTP status ${status}`, "no answer of DynamoDB", hint);
  }
  const hint =
    type === "MissingAuthenticationTokenException"
      ? "give --user with a password: for tables a certificate names no user"
      : undefined;
  throw new ApiError(server, status, type, fields["message"] ?? fields["Message"] ?? "", hint);
}
