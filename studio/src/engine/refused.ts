import type { Mistake } from "../model/report";

/** A rejected action, with the scenario's diagnostics if there are any. */
export class Refused extends Error {
  constructor(
    message: string,
    readonly mistakes: Mistake[] = [],
  ) {
    super(message);
  }
}
