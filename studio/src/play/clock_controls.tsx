/** The controls that pause the cluster's clock and set its speed. */

import { Icon } from "../ui";

/** The speeds of the clock, in simulated seconds per real second. */
const SPEEDS = [0.5, 1, 2, 5, 10];

interface Props {
  isRunning: boolean;
  speed: number;
  onRun: (isRunning: boolean) => void;
  onSpeed: (speed: number) => void;
}

export function ClockControls({ isRunning, speed, onRun, onSpeed }: Props) {
  return (
    <span class="button-group">
      <button type="button" class={isRunning ? "small play-running" : "small"} onClick={() => onRun(!isRunning)}>
        <Icon name={isRunning ? "pause" : "play"} />
        {isRunning ? "Pause time" : "Resume time"}
      </button>
      <select
        class="small"
        aria-label="Speed of time"
        value={speed}
        onChange={(event) => onSpeed(Number(event.currentTarget.value))}
      >
        {SPEEDS.map((speed) => (
          <option key={speed} value={speed}>{`${speed}×`}</option>
        ))}
      </select>
    </span>
  );
}
