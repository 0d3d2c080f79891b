/** A follower's fetch request on the stage: an arrow to the leader, its offset, and the follower's lag. */

import type { Fetch, Lag } from "./followers";
import type { Terms } from "./stage";

/** Draws a request next to the brokers. `rows` has the id of the broker in each row. */
export function FetchArrow({ fetch, rows }: { fetch: Fetch; rows: number[] }) {
  const [from, to] = [rows.indexOf(fetch.follower), rows.indexOf(fetch.leader)];
  return (
    <li
      class={`stage-arrow ${to < from ? "upward" : "downward"} ${fetch.problem ? "stalled" : ""}`}
      aria-hidden="true"
      style={{
        gridRow: `${Math.min(from, to) + 1} / ${Math.max(from, to) + 1}`,
        // A longer arrow passes outside of the shorter ones.
        "--reach": Math.abs(from - to) / Math.max(2, rows.length - 1),
      }}
    >
      {/* The key restarts the animation for each new request. */}
      <i key={`${fetch.offset} ${fetch.problem}`}>{fetch.problem && "✕"}</i>
    </li>
  );
}

interface StatusProps {
  fetch: Fetch | undefined;
  lag: Lag | null;
  /** Takes the place of the lag, which the leader measured before the follower restarted. */
  restartNote: string | null;
  terms: Terms;
}

export function FetchStatus({ fetch, lag, restartNote, terms }: StatusProps) {
  if (!fetch && !lag && !restartNote) return null;
  return (
    <p class="stage-follower">
      {fetch && (
        <span key={fetch.offset} class={fetch.problem ? "stage-fetch tone-bad" : "stage-fetch tone-accent"}>
          Fetch from offset {fetch.offset}
          <span class="visually-hidden"> on broker {fetch.leader}</span>
          {fetch.problem && `: ${fetch.problem}`}
        </span>
      )}
      {restartNote && <span class="tone-warn">{restartNote}</span>}
      {lag && !restartNote && (
        <span class="stage-lag tone-warn">
          Lagging for {Math.floor(lag.behind)} s
          {lag.left !== null && terms.has("replica.lag.time.max.ms") && (
            <>
              , leaves the ISR in {Math.ceil(lag.left)} s
              <i style={{ "--left": lag.left / (lag.behind + lag.left || 1) }} />
            </>
          )}
        </span>
      )}
    </p>
  );
}
