/** The note that explains a broker's state after a restart. */

import type { Broker, State } from "../model/report";

/**
 * Returns a note if a broker is not serving yet, or has a lower high watermark than before the
 * step restarted it. `before` has the last known logs of brokers that were down.
 */
export function restartNote(broker: Broker, state: State, before: State, showsHighWatermark: boolean): string | null {
  const wasDown = before.brokers.some(({ id, up }) => id === broker.id && !up);
  const highWatermark = ({ partitions }: State, name: string) =>
    partitions.find((one) => one.name === name)?.replicas.find((one) => one.broker === broker.id)?.log?.high_watermark;
  const isFromCheckpoint = state.partitions.some(({ name }) => {
    const [was = 0, now] = [highWatermark(before, name), highWatermark(state, name)];
    return now !== undefined && (broker.waiting || (wasDown && now < was));
  });
  const sentences = [
    broker.waiting && "Not serving yet.",
    showsHighWatermark && isFromCheckpoint && "The high watermark restarts from its last checkpoint.",
  ];
  return (broker.up && sentences.filter(Boolean).join(" ")) || null;
}
