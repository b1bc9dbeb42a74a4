// The dashboard's entry point. It polls the serving member every two seconds while the page is
// visible, and shows one view at a time.

import { encodeName, forgetPlace } from "./address.ts";
import { ClusterWatch } from "./cluster/cluster-watch.ts";
import { showHealth, showSilence, showSummary } from "./cluster/overview.ts";
import { ClusterPage } from "./cluster/view.ts";
import { durationText } from "./format.ts";
import { Gateway, GatewayError } from "./gateway.ts";
import { UsersView } from "./access/view.ts";
import { KeysView } from "./keys/view.ts";
import { ChangesView } from "./live/changes.ts";
import { LeasesView } from "./live/leases.ts";
import { RedisView } from "./redis/view.ts";
import { UserPermissions } from "./permissions.ts";
import { SignIn } from "./sign-in.ts";
import { TablesView } from "./tables/view.ts";
import { TrashView } from "./trash.ts";
import { type View, Views } from "./views.ts";

const pollIntervalMs = 2_000;

const gateway = new Gateway();
const watch = new ClusterWatch(gateway);
const permissions = new UserPermissions(gateway);
const signIn = new SignIn(gateway, welcome, () => views.lock());
const views = new Views(
  new Map<string, View>([
    ["keys", new KeysView(gateway, permissions)],
    ["redis", new RedisView(gateway, permissions)],
    ["tables", new TablesView(gateway, permissions)],
    ["changes", new ChangesView(gateway, permissions, openKey)],
    ["leases", new LeasesView(gateway, openKey)],
    ["trash", new TrashView(gateway, permissions)],
    ["cluster", new ClusterPage(gateway, watch)],
    ["users", new UsersView(gateway, permissions)],
  ]),
  showFailure,
);
/** Whether the views have the user's permissions. */
let isStarted = false;
let answeredMs = nowMs();
let polling = false;

/** Milliseconds since the epoch, without the jumps of a wall clock that is set. */
function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

/** Polls once and renders the result. */
async function refresh(): Promise<void> {
  try {
    const hasChanged = await permissions.load();
    // Another request may have been refused meanwhile.
    if (signIn.isWanted) {
      return;
    }
    if (hasChanged || !isStarted) {
      isStarted = true;
      signIn.welcome(permissions.user);
      document.body.className = "";
      views.start();
    }
    const revision = await watch.look(nowMs);
    answeredMs = nowMs();
    if (watch.view !== undefined && !signIn.isWanted) {
      showHealth(watch.view);
      document.body.className = "";
    }
    await views.refresh(revision);
  } catch (error) {
    showFailure(error);
  }
}

function showFailure(error: unknown): void {
  if (error instanceof GatewayError && error.wantsSignIn) {
    signIn.ask();
    return;
  }
  document.body.classList.add("stale");
  const lastKnown = error instanceof GatewayError ? undefined : watch.lose();
  if (lastKnown !== undefined) {
    showSilence(lastKnown);
  }
  document.title = document.title.replace(/^[^–]*–/, "No answer –");
  const silence = durationText((nowMs() - answeredMs) / 1_000);
  showSummary(
    "critical",
    "No answer",
    error instanceof GatewayError
      ? `from this member but “${error.message}”`
      : `from this member for ${silence}`,
  );
}

/** Polls until the page is hidden or a sign-in is required. */
async function poll(): Promise<void> {
  if (polling) {
    return;
  }
  polling = true;
  while (!document.hidden && !signIn.isWanted) {
    await refresh();
    await new Promise((resolve) => {
      setTimeout(resolve, pollIntervalMs);
    });
  }
  polling = false;
}

/** Reloads the page for a different user, so that nothing of the previous user's data remains. */
function welcome(user: string): void {
  if (permissions.user === "" || permissions.user === user) {
    isStarted = false;
    void poll();
    return;
  }
  // Also skips the prompt about the previous user's unsaved changes.
  document.querySelectorAll(".chosen").forEach((panel) => panel.replaceChildren());
  forgetPlace();
  location.reload();
}

/** Shows a key of another view, in base64. */
function openKey(key: string): void {
  history.pushState(null, "", `#keys/${encodeName(key)}`);
  views.start();
}

document.addEventListener("visibilitychange", () => void poll());
void poll();
