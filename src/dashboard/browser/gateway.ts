// Calls the member that served this page over its JSON gateway and DynamoDB's API. The token of a
// signed-in user is kept by the browser until the page is closed, for this page alone.

const timeoutMs = 5_000;
const tokenName = "quorate-token";
const permissionDenied = 7;
const unavailable = 14;
const unauthenticated = 16;

/** An error reply, with its gRPC code. */
export class GatewayError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  /** Whether the user must sign in, or sign in again. */
  get wantsSignIn(): boolean {
    return (
      this.code === unauthenticated || /user name is empty|auth store is old/.test(this.message)
    );
  }
}

/** An error reply of DynamoDB's API. */
export class TableError extends GatewayError {
  /** Such as "ValidationException". */
  readonly type: string;

  constructor(status: number, type: string, message: string) {
    const code = type === "AccessDeniedException" ? permissionDenied : 0;
    super(status >= 500 ? unavailable : code, message);
    this.type = type;
  }
}

interface Failure {
  readonly code?: number;
  readonly message?: string;
}

export class Gateway {
  #token: string | undefined = sessionStorage.getItem(tokenName) ?? undefined;

  /** Calls a method by its path below /v3/. Fails with GatewayError, or as fetch does. */
  call<Reply>(path: string, request: object): Promise<Reply> {
    return this.#post<Reply>(`v3/${path}`, request);
  }

  /** Calls an endpoint of the dashboard's own API. */
  ask<Reply>(question: string, request: object = {}, waitMs: number = timeoutMs): Promise<Reply> {
    return this.#post<Reply>(`dashboard/data/${question}`, request, waitMs);
  }

  /** Calls an operation of DynamoDB's API. Fails with TableError, or as fetch does. */
  async callTables<Reply>(operation: string, input: object): Promise<Reply> {
    const response = await fetch(".", {
      method: "POST",
      headers: {
        "content-type": "application/x-amz-json-1.0",
        "x-amz-target": `DynamoDB_20120810.${operation}`,
        authorization: `Bearer ${this.#token ?? ""}`,
      },
      body: JSON.stringify(input),
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (response.ok) {
      return response.json() as Promise<Reply>;
    }
    const failure = (await response.json().catch(() => ({}))) as Record<string, string | undefined>;
    const message =
      failure["message"] ??
      failure["Message"] ??
      `this port does not serve DynamoDB's API (HTTP status ${response.status})`;
    throw new TableError(response.status, failure["__type"]?.replace(/.*#/, "") ?? "", message);
  }

  async #post<Reply>(path: string, request: object, waitMs = timeoutMs): Promise<Reply> {
    const response = await fetch(path, {
      method: "POST",
      headers: this.#headers,
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(waitMs),
    });
    return (await succeeded(response)).json() as Promise<Reply>;
  }

  /** Calls a streaming method, until it ends, fails or `signal` aborts. */
  async stream<Message>(
    path: string,
    requests: readonly object[],
    signal: AbortSignal,
    onMessage: (message: Message) => void,
  ): Promise<void> {
    const body = requests.map((request) => JSON.stringify(request)).join("\n");
    const given = { method: "POST", headers: this.#headers, body, signal };
    const response = await succeeded(await fetch(`v3/${path}`, given));
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    try {
      for (;;) {
        const { done = true, value = "" } = (await reader?.read()) ?? {};
        const lines = (rest + value).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) {
          onMessage(JSON.parse(line) as Message);
        }
        if (done) {
          return;
        }
      }
    } finally {
      await reader?.cancel().catch(() => undefined);
    }
  }

  get #headers(): Record<string, string> {
    return this.#token === undefined ? {} : { authorization: this.#token };
  }

  /** With the member's time, to a second. */
  async metrics(): Promise<{ readonly text: string; readonly memberMs: number }> {
    const response = await fetch("metrics", { signal: AbortSignal.timeout(timeoutMs) });
    if (!response.ok) {
      throw new GatewayError(0, `HTTP status ${response.status}`);
    }
    const memberMs = Date.parse(response.headers.get("date") ?? "") || Date.now();
    return { text: await response.text(), memberMs };
  }

  async signIn(name: string, password: string): Promise<void> {
    this.forgetToken();
    const { token } = await this.call<{ token?: string }>("auth/authenticate", { name, password });
    this.#token = token;
    sessionStorage.setItem(tokenName, token ?? "");
  }

  /** Revokes the token. It is discarded locally even if that fails. */
  async signOut(): Promise<void> {
    const ended = this.ask("sign-out");
    this.forgetToken();
    await ended;
  }

  forgetToken(): void {
    this.#token = undefined;
    sessionStorage.removeItem(tokenName);
  }
}

/** Throws the member's error reply. */
async function succeeded(response: Response): Promise<Response> {
  if (!response.ok) {
    const { code, message } = (await response.json().catch(() => ({}))) as Failure;
    throw new GatewayError(code ?? 0, message ?? `HTTP status ${response.status}`);
  }
  return response;
}

/** Whether a retry may succeed: there is no leader yet, or the request got no reply. */
export function isPassing(error: unknown): boolean {
  return !(error instanceof GatewayError) || error.code === unavailable;
}

/** What went wrong, as a sentence. */
export function failureText(error: unknown): string {
  if (error instanceof DOMException && error.name === "TimeoutError") {
    return "No answer came in time: this member is held up, or has no leader.";
  }
  if (!(error instanceof GatewayError)) {
    return "This member does not answer.";
  }
  if (error.code === permissionDenied) {
    return "This user may not do that.";
  }
  const words = error.message.replace(/^etcdserver: /, "").replace(/\.$/, "");
  return `${words.charAt(0).toUpperCase()}${words.slice(1)}.`;
}
