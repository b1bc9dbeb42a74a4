// One setting of the server, as its source gave it.

export interface Setting {
  readonly text: string;
  /** Where it was found, for messages: a flag, a variable, or a key of a file. */
  readonly origin: string;
}
