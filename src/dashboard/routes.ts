// Serves the dashboard at /dashboard. The page asks only the member that served it: the JSON
// gateway, /metrics, and data/ for what would take many requests there.
//
// Its script in browser/ is a separate program. From outside its folder it imports types, and pure
// files of base. The build joins all into one file. The content-security policy allows requests to
// this member only, and no inline scripts or styles.

import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { HttpReply } from "../net/http2/contract.ts";
import { type HttpRequest, methodNotAllowed, notFound, reply } from "../net/http/index.ts";
import { iconSvg, pageHtml } from "./page.ts";
import { styleCss } from "./style.ts";

const securityHeaders = [
  [
    "content-security-policy",
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; " +
      "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  ],
  ["x-content-type-options", "nosniff"],
  ["referrer-policy", "no-referrer"],
  ["cache-control", "no-store"],
] as const;

const html = "text/html; charset=utf-8";
const answers = new Map<string, () => HttpReply | Promise<HttpReply>>([
  ["/", () => redirect("dashboard")],
  ["/dashboard/", () => redirect("../dashboard")],
  ["/dashboard", () => asset(html, pageHtml)],
  ["/dashboard/main.js", scriptReply],
  ["/dashboard/style.css", () => asset("text/css; charset=utf-8", styleCss)],
  ["/dashboard/icon.svg", () => asset("image/svg+xml", iconSvg)],
]);

/** Answers the paths of the dashboard; undefined for any other. */
export function dashboardReply(
  path: string,
  { method }: HttpRequest,
): HttpReply | Promise<HttpReply> | undefined {
  const answer = answers.get(path);
  return answer === undefined || method === "GET" || method === "HEAD"
    ? answer?.()
    : methodNotAllowed("GET, HEAD");
}

function asset(contentType: string, body: string): HttpReply {
  const made = reply(200, contentType, body);
  return { ...made, headers: [...made.headers, ...securityHeaders] };
}

/** Found by the package's name: the code that serves it may have been built to elsewhere. */
function scriptFile(): string {
  const description = createRequire(import.meta.url).resolve("quorate/package.json");
  return join(dirname(description), "dist/dashboard/browser/main.js");
}

async function scriptReply(): Promise<HttpReply> {
  try {
    const text = await readFile(scriptFile(), "utf8");
    return asset("text/javascript; charset=utf-8", text);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") {
      return notFound();
    }
    throw error;
  }
}

function redirect(location: string): HttpReply {
  return { status: 302, headers: [["location", location]], body: new Uint8Array(0) };
}
