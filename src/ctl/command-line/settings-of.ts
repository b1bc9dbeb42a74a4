// Collects the settings of a command from its flags, from variables and from the named context.

import { contextLayer } from "./contexts.ts";
import { type Environment, environmentLayer, flagLayer, Settings } from "./settings.ts";

export function settingsOf(
  flags: ReadonlyMap<string, string>,
  environment: Environment,
  usesContexts: boolean,
): Settings {
  const given = [
    flagLayer(flags),
    environmentLayer("QUORATECTL_", environment),
    environmentLayer("ETCDCTL_", environment),
  ];
  return new Settings(
    usesContexts ? [...given, contextLayer(environment, new Settings(given))] : given,
  );
}

/** A warning if the command line names a context, and a variable leads to another cluster. */
export function contextWarning(
  flags: ReadonlyMap<string, string>,
  environment: Environment,
): string | undefined {
  const variable = ["QUORATECTL_ENDPOINTS", "ETCDCTL_ENDPOINTS"].find((name) => environment[name]);
  return flags.has("context") && !flags.has("endpoints") && variable !== undefined
    ? `Warning: ${variable} is used, and not the endpoints of the context ${flags.get("context")}`
    : undefined;
}
