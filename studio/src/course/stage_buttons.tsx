/** The buttons of a node on the stage of free play. */

import type { Broker, Controller } from "../model/report";
import { onSingleClick } from "../view/single_click";

interface Props {
  kind: "broker" | "controller";
  node: Broker | Controller;
  /** Whether the node's fetches are blocked, or null if it has none to block. */
  isBlocked?: boolean | null;
  act: (steps: string) => void;
}

export function NodeButtons({ kind, node: { id, up, paused }, isBlocked = null, act }: Props) {
  const name = `${kind} ${id}`;
  const button = (label: string, object: string, steps: string, detail?: string) => (
    <button type="button" class="small" aria-label={`${label} ${object}`} onClick={onSingleClick(() => act(steps))}>
      <span>
        {label}
        {detail && <span class="stage-button-detail"> {detail}</span>}
      </span>
    </button>
  );
  return (
    <p class="row stage-buttons">
      {up ? button("Crash", name, `crash ${id}`) : button("Start", name, `start ${id}`)}
      {up && paused && button("Resume", name, `resume ${id}`)}
      {isBlocked !== null &&
        (isBlocked
          ? button("Unblock", `fetches of ${name}`, `release-fetches ${id}`)
          : // A fetch that is already waiting at the leader would still return the next record.
            button("Block", `fetches of ${name}`, `hold-fetches ${id} may-not-fire=#true\nadvance 1s`, "fetches"))}
    </p>
  );
}
