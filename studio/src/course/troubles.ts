/** The badges that name the faults of a broker. */

import { cuts } from "../model/faults";
import type { State } from "../model/report";

export function troubles(id: number, { controllers, faults }: State): string[] {
  const isController = (node: number) => controllers.some(({ id }) => id === node);
  const name = (node: number) => {
    if (!isController(node)) return `broker ${node}`;
    return controllers.length > 1 ? `controller ${node}` : "the controller";
  };
  // A cut between brokers is shown at its far end, which is the follower's.
  const isCutOff = cuts(faults).flatMap(({ from, to, one_way }) => {
    if (from === id && isController(to)) return [`${one_way ? "Cannot reach" : "Cut off from"} ${name(to)}`];
    return to === id ? [`${one_way ? "Unreachable for" : "Cut off from"} ${name(from)}`] : [];
  });
  const [skew] = faults.flatMap((fault) => (fault.kind === "wall-clock" && fault.node === id ? [fault.offset_ms] : []));
  return [...new Set(isCutOff), ...(skew ? [`Wall clock ${skew > 0 ? "+" : ""}${skew / 1000} s`] : [])];
}
