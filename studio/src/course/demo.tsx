/** The cluster on the course's first page, which plays a short failure in a loop. */

import { useEffect, useState } from "preact/hooks";
import type { Engine } from "../engine/engine";
import { Icon } from "../ui";
import { reducedMotion } from "../view/motion";
import { lastEntry, scenario, useRun } from "./beats";
import { inspector, StagePlaceholder } from "./player";
import { Stage } from "./stage";

const BEATS = [
  {
    caption: "Three brokers store the same log. Broker 1 is the leader, and the followers copy its records.",
    steps: `scenario "DEMO"
topic orders replicas="1,2,3"
producer shop acks=1
consumer billing
produce shop a b
settle
consume billing
`,
  },
  {
    caption: "A new record reaches the leader first. Once every replica has it, the high watermark moves past it.",
    steps: "produce shop c\nsettle\nconsume billing\n",
  },
  {
    caption: "Broker 3 cannot fetch. The next record stays above the high watermark, where no consumer can read it.",
    steps: "hold-fetches 3\nadvance 1s\nproduce shop d\nadvance 1s\n",
  },
  {
    caption: "Broker 3 has lagged for too long, and leaves the in-sync replicas (ISR). The high watermark moves again.",
    steps: "advance 50s\nconsume billing\n",
  },
  {
    caption: "The network recovers. Broker 3 catches up, and returns to the ISR.",
    steps: "release-fetches\nsettle\n",
  },
  {
    caption: "The leader crashes. A follower from the ISR takes over, and no record is lost.",
    steps: "crash 1\nadvance 15s\n",
  },
];

const TERMS = new Set(["offset", "leader", "follower", "fetch", "log end offset", "high watermark", "ISR"]);

/** The time for reading a caption after its animation, in milliseconds. */
const READING_MS = 3000;

export function Demo({ engine }: { engine: Engine }) {
  const { run, error } = useRun(engine, BEATS);
  const [at, setAt] = useState(0);
  const [isPlaying, setPlaying] = useState(!reducedMotion.matches);
  /** The last step of the latest animation that has ended. */
  const [settled, setSettled] = useState<number | null>(null);
  const to = run ? lastEntry(run, BEATS.slice(0, at + 1)) : 0;
  const from = run && at > 0 ? lastEntry(run, BEATS.slice(0, at)) : to;
  useEffect(() => {
    if (!isPlaying || settled !== to) return;
    const timer = setTimeout(() => setAt((at + 1) % BEATS.length), READING_MS);
    return () => clearTimeout(timer);
  }, [at, isPlaying, settled]);
  return (
    <figure class="course-demo">
      {run ? (
        <Stage
          run={run}
          inspector={inspector(engine, scenario(BEATS), to)}
          from={from}
          to={to}
          isAnimated={at > 0}
          terms={TERMS}
          onSettled={setSettled}
        />
      ) : (
        <StagePlaceholder error={error} />
      )}
      <figcaption>
        <button type="button" class="small" disabled={!run} onClick={() => setPlaying(!isPlaying)}>
          <Icon name={isPlaying ? "pause" : "play"} />
          {isPlaying ? "Pause" : "Play"}
        </button>
        <p>{run && BEATS[at]?.caption}</p>
      </figcaption>
    </figure>
  );
}
