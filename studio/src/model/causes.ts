/** The causal chain of a trace event. */

import type { Run, TraceEvent } from "./report";

export interface Causes {
  /** The events from the root cause to the event itself. */
  chain: TraceEvent[];
  /** Whether the chain starts before the first step. */
  older: boolean;
}

export function causes(run: Run, event: TraceEvent): Causes {
  const all = new Map(run.steps.flatMap((entry) => entry.trace.map((other) => [other.id, other])));
  const chain = [event];
  let next = event.cause;
  while (next !== null) {
    const cause = all.get(next);
    if (!cause) return { chain, older: true };
    chain.unshift(cause);
    next = cause.cause;
  }
  return { chain, older: false };
}
