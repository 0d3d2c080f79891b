import type { Diagnostic } from "../model/report";

/** A rejected action, with the scenario's diagnostics if there are any. */
export class RejectedError extends Error {
  constructor(
    message: string,
    readonly diagnostics: Diagnostic[] = [],
  ) {
    super(message);
  }
}
