// Polls a condition in real time.

import { schedule, sleep } from "./timer.js";

/** The time between two checks. */
const POLL_INTERVAL_MS = 10;
/** How long a check that is in progress at the timeout may continue. */
const GRACE_MS = 2_000;
/** Errors that are not retried. */
const FATAL_ERRORS = ["ClusterDeadError", "ReferenceError", "SyntaxError", "TypeError"];

/** The truthy result of a condition. */
export type Truthy<T> = Exclude<T, null | undefined | false | 0 | "">;

/** Polls a condition. Returns its first truthy value or, after the timeout, its last error. */
export async function poll<T>(
  condition: () => T | Promise<T>,
  timeoutMs: number,
): Promise<{ value: Truthy<T> } | { cause: Error | undefined }> {
  let isExpired = false;
  let abandonCheck: (error: Error) => void = () => {};
  let cancel = schedule(timeoutMs, () => {
    isExpired = true;
    cancel = schedule(GRACE_MS, () => abandonCheck(new Error("the promise that it returned is still pending")));
  });
  try {
    for (;;) {
      let cause: Error | undefined;
      try {
        const value = await new Promise<T>((resolve, reject) => {
          abandonCheck = reject;
          Promise.resolve(condition()).then(resolve, reject);
        });
        if (/Generator]$/.test(Object.prototype.toString.call(value))) {
          throw new TypeError("the condition returned a generator, which is always truthy; check its values instead");
        }
        if (value) return { value: value as Truthy<T> };
      } catch (error) {
        if (!(error instanceof Error) || FATAL_ERRORS.includes(error.name)) throw error;
        cause = error;
      }
      if (isExpired) return { cause };
      await sleep(POLL_INTERVAL_MS);
    }
  } finally {
    cancel();
  }
}
