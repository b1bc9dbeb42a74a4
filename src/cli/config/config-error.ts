// The error for a mistake in flags, variables or files. It is printed in one line.

export { ConfigError, quoted } from "../../base/index.ts";
