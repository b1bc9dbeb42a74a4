// The sign-in form, shown while the cluster requires a user.

import { forgetPlace } from "./address.ts";
import { found, show } from "./dom.ts";
import { failureText, type Gateway, GatewayError } from "./gateway.ts";

export class SignIn {
  readonly #gateway: Gateway;
  readonly #onAsked: () => void;
  readonly #form = found("sign-in") as HTMLFormElement;
  readonly #state = found("sign-in-state");
  readonly #signOut = found("sign-out") as HTMLButtonElement;

  /** `onAsked` is called when the form appears, `onSignedIn` after each sign-in. */
  constructor(gateway: Gateway, onSignedIn: (user: string) => void, onAsked: () => void) {
    this.#gateway = gateway;
    this.#onAsked = onAsked;
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      void this.#enter(onSignedIn);
    });
    this.#signOut.addEventListener("click", () => void this.#leave());
  }

  /** Whether requests must wait for a sign-in. */
  get isWanted(): boolean {
    return !this.#form.hidden;
  }

  /** Shows the form; whoever had signed in must do so anew. */
  ask(): void {
    this.#gateway.forgetToken();
    this.#onAsked();
    document.body.className = "locked";
    this.#signOut.hidden = true;
    this.#form.hidden = false;
    show(found("summary"), "Not signed in");
    this.#form.querySelector("input")?.focus();
  }

  /** Shows who is signed in; nobody with an empty name. */
  welcome(user: string): void {
    this.#signOut.hidden = user === "";
    show(this.#signOut, `Sign out ${user}`);
  }

  async #leave(): Promise<void> {
    try {
      await this.#gateway.signOut();
    } catch (error) {
      if (!(error instanceof GatewayError && error.wantsSignIn)) {
        this.ask();
        forgetPlace();
        show(this.#state, `The token stays valid until it expires. ${failureText(error)}`);
        return;
      }
    }
    this.ask();
    // Clears everything that the page has shown.
    forgetPlace();
    location.reload();
  }

  async #enter(onSignedIn: (user: string) => void): Promise<void> {
    const fields = new FormData(this.#form);
    const field = (name: string): string => {
      const value = fields.get(name);
      return typeof value === "string" ? value : "";
    };
    const user = field("user");
    try {
      await this.#gateway.signIn(user, field("password"));
    } catch (error) {
      show(this.#state, failureText(error));
      return;
    }
    this.#form.reset();
    show(this.#state);
    this.#form.hidden = true;
    onSignedIn(user);
  }
}
