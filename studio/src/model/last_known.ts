/** The last known logs of brokers that are down. Those logs are still on disk. */

import type { Log, Run, State } from "./report";

/**
 * Returns the state after a step, with the last known log for each replica whose broker is down.
 */
export function withLastKnownLogs(run: Run, at: number): State | undefined {
  const state = run.steps[at]?.state;
  if (!state) return undefined;
  const seen = new Map<string, Log>();
  for (const { state } of run.steps.slice(0, at + 1)) {
    for (const { name, replicas } of state.partitions) {
      for (const { broker, log } of replicas) if (log) seen.set(`${name} ${broker}`, log);
    }
  }
  const partitions = state.partitions.map((partition) => ({
    ...partition,
    replicas: partition.replicas.map(({ broker, log }) => ({
      broker,
      log: log ?? seen.get(`${partition.name} ${broker}`) ?? null,
    })),
  }));
  return { ...state, partitions };
}
