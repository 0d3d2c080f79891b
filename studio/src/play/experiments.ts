/** The experiments that free play starts with one click. */

import { producerSettings } from "./steps";

/** The name of every experiment's scenario. */
export const EXPERIMENT_ID = "EXPERIMENT";

export interface Experiment {
  label: string;
  text: string;
  showsSegments: boolean;
}

interface Definition {
  label: string;
  title: string;
  /** The lines of the scenario's header. */
  header: string[];
  acks: string;
  /** The first caption, which says what to watch. */
  watch: string;
  /** Each note is followed by its steps, and by the expectations that check its claims. */
  steps: string[];
  showsSegments?: boolean;
}

const note = (text: string): string => JSON.stringify(text);

const DEFINITIONS: Definition[] = [
  {
    label: "Slow follower",
    title: "A slow follower holds back the high watermark",
    header: ['topic orders replicas="1,2,3" min.insync.replicas=2'],
    acks: "1",
    watch: "Broker 3 is about to stop fetching. Watch the leader's high watermark, and what `billing` can read.",
    steps: [
      note(
        "Broker 3 stops fetching, but is still in the ISR. The high watermark stays at 2, so `billing` cannot read `c` and `d`.",
      ),
      "hold-fetches 3",
      "advance 1s",
      "send shop c d",
      "advance 10s",
      "consume billing",
      'expect { partition isr="1,2,3" log-end=4 high-watermark=2; consumed billing a b; }',
      note(
        "**What happened:** the leader removed broker 3 from the ISR. Only then did the high watermark move to 4, and `billing` read `c` and `d`.",
      ),
      "advance 40s",
      "consume billing",
      'expect { partition isr="1,2" high-watermark=4; consumed billing a b c d; }',
    ],
  },
  {
    label: "Two leaders",
    title: "A replaced leader still accepts a record",
    header: ['topic orders replicas="1,2,3" min.insync.replicas=2'],
    acks: "1",
    watch:
      "Broker 1 is about to lose its link to the controller. Watch which brokers act as the leader, and the record `x`.",
    steps: [
      note(
        "The controller elects broker 2, but broker 1 does not learn of it. Each of them acknowledges a record at offset 2.",
      ),
      "cut 1 100",
      "advance 15s",
      "produce shop x broker=1",
      "produce shop y broker=2",
      "expect { partition leader=2; log 1 a b x; log 2 a b y; result shop x y error=NONE; }",
      note(
        "**What happened:** broker 1 reconnected, and truncated its log to follow broker 2. `x` is lost, although it was acknowledged with `acks=1`.",
      ),
      "heal",
      "advance 10s",
      "expect { partition leader=2; log 1 2 3 a b y; lost x; }",
    ],
  },
  {
    label: "Unclean election",
    title: "An unclean election loses a committed record",
    header: ['topic orders replicas="1,2,3" min.insync.replicas=1 unclean.leader.election.enable=#true'],
    acks: "all",
    watch: "Both followers are about to fall behind, and then the leader crashes. Watch the ISR, and the record `c`.",
    steps: [
      note("The followers stop fetching, and leave the ISR. Broker 1 commits `c` alone, and `billing` reads it."),
      "hold-fetches 2 3",
      "advance 1s",
      "send shop c",
      "advance 50s",
      "consume billing",
      'expect { partition isr="1" high-watermark=3; log 2 3 a b; consumed billing a b c; }',
      note(
        "Broker 1 crashes. The controller elects broker 2, which does not have `c`, and writes `x` at the same offset.",
      ),
      "crash 1",
      "release-fetches",
      "advance 15s",
      "produce shop x",
      "expect { partition leader=2; log 2 a b x; }",
      note(
        "**What happened:** broker 1 returned, and truncated the only copy of `c`. A record that was committed and read is lost.",
      ),
      "start 1",
      "advance 10s",
      "expect { log 1 2 3 a b x; lost c; }",
    ],
  },
  {
    label: "Retention",
    title: "Retention deletes whole segments",
    header: [
      "config log.retention.check.interval.ms=1000 log.initial.task.delay.ms=1000",
      'topic orders replicas="1,2,3" retention.ms=10000 segment.ms=3000',
    ],
    acks: "all",
    watch: "This topic keeps records for 10 s, and starts a new segment after 3 s. Watch the start of the log.",
    steps: [
      note(
        "`shop` sends one record per second. `a` and `b` are now older than 10 s, but stay, because their segment also has newer records.",
      ),
      "load shop every=1s prefix=t first=2",
      "advance 5s",
      "advance 5s",
      "expect { replica 1 log-start=0; }",
      note(
        "**What happened:** each segment was deleted as a whole, once its newest record had expired. The log now starts at offset 9, and no record has changed its offset.",
      ),
      "advance 5s",
      "advance 5s",
      "expect { replica 1 log-start=9; }",
    ],
    showsSegments: true,
  },
];

export const EXPERIMENTS: Experiment[] = DEFINITIONS.map((definition) => {
  const { label, title, header, acks, watch, steps, showsSegments = false } = definition;
  const preparation = [`producer shop ${producerSettings(acks)}`, "consumer billing", "produce shop a b", "advance 1s"];
  const lines = [`scenario "${EXPERIMENT_ID}" title="${title}"`, "", ...header, note(watch), ...preparation, ...steps];
  return { label, text: `${lines.join("\n")}\n`, showsSegments };
});
