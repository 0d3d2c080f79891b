/** The active faults at a step: those that are armed and not yet healed. */

import type { Run } from "./report";

/** Faults that are shown elsewhere, such as a paused node, and one-time actions. */
const OTHERS =
  /^(?:node \d+: (?:pause|resume|restart)$|(?:roll|compact|apply retention to|move \w+ of|rebalance group|add controller) )/;

export function faults(run: Run, at: number): string[] {
  const armed = new Map<string, string>();
  for (const event of run.steps.slice(0, at + 1).flatMap((entry) => entry.trace)) {
    const [, fault, text] = event.text.match(/^fault #(\d+) (?:armed: (.*))?/s) ?? [];
    if (!fault) continue;
    if (event.kind === "FaultArmed" && text && !OTHERS.test(text)) armed.set(fault, text);
    if (event.kind === "FaultHealed") armed.delete(fault);
  }
  return [...armed.values()];
}

/** A cut link between two nodes. */
export interface Cut {
  from: string;
  to: string;
  /** Whether only this direction is cut. */
  one_way: boolean;
}

/** Returns the node-to-node links that the faults cut. */
export function cuts(activeFaults: string[]): Cut[] {
  return activeFaults.flatMap((text) => {
    const [, from, arrow, to] = text.match(/^cut (\d+) (<->|->) (\d+)/) ?? [];
    if (from && to) return [{ from: `node ${from}`, to: `node ${to}`, one_way: arrow === "->" }];
    const groups =
      text
        .match(/^partition ([\d, |]+)/)?.[1]
        ?.split("|")
        .map((group) => group.match(/\d+/g) ?? []) ?? [];
    return groups.flatMap((group, index) =>
      group.flatMap((one) =>
        groups
          .slice(index + 1)
          .flatMap((others) => others.map((other) => ({ from: `node ${one}`, to: `node ${other}`, one_way: false }))),
      ),
    );
  });
}
