// net/http: HTTP/1.1 on a listener, and what it shares with plain requests over HTTP/2.
//
// Requests and replies are values (reply.ts), so one handler serves both versions. access.ts
// decides which web pages may call, and under which host names. connections.ts limits what clients
// leave unread, request-bodies.ts what they send: bodies are read whole, within the request limit.
// Small requests of one busy route can bypass node:http (direct-connection.ts).

export { type AccessLists, AccessRules, isBrowser } from "./access.ts";
export type { DirectRoute } from "./direct-connection.ts";
export { Http1FrontEnd } from "./http1-front-end.ts";
export * from "./reply.ts";
export { createHttpServer, type HttpHandlers } from "./server.ts";
export { acceptWebSocket, closeCode, type WebSocket } from "./websocket.ts";
