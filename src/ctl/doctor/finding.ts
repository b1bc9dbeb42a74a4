// The result of a check by the doctor.

export interface Finding {
  /** A problem has an effect now, a warning will have one, and a note is informational. */
  readonly severity: "problem" | "warning" | "note";
  /** One line. */
  readonly what: string;
  readonly cause: string;
  /** Command lines that fix it, or a sentence. */
  readonly mend: readonly string[];
}
