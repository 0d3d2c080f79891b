/** The role of a replica in its partition. */

import type { Partition } from "../model/report";

export const ROLE_NAMES = { leading: "Leader", "in-sync": "In ISR", "out-of-sync": "Not in ISR" };

export type Role = keyof typeof ROLE_NAMES;

export type LeaderAndIsr = Pick<Partition, "leader" | "isr">;

export function roleOf({ leader, isr }: LeaderAndIsr, broker: number): Role {
  if (leader === broker) return "leading";
  return isr.includes(broker) ? "in-sync" : "out-of-sync";
}
