// quorate: the client. `import { Quorate } from "quorate"`; see sdk/index.ts for how it is used.
//
// Also exported: every error class (client/), codecs, and the recipes. `quorate/client` is the
// client on the level of the API's messages.

export {
  type Balancing,
  type CallOptions,
  type TlsOptions,
  type UserOptions,
} from "./client/transport/index.ts";
export * from "./client/transport/errors.ts";
export * from "./client/recipes/index.ts";
export * from "./client/sdk/index.ts";
