//! Checks what an explanation says about retention, compaction and the rolling of segments.

use std::time::Duration;

use klamm_common::{NodeId, Rng};
use klamm_diagnosis::explain::{Fact, Question};

use super::Verdicts;
use super::generate::pick;
use super::play::{Play, t0};

const LEADER: NodeId = NodeId(1);
const MARGIN: Duration = Duration::from_millis(50);

fn cluster(rng: &mut Rng) -> Play {
    Play::new(&format!(
        "cluster brokers=1
config log.retention.check.interval.ms={} log.cleaner.backoff.ms={} log.cleaner.enable=#{}
topic t cleanup.policy=\"{}\" retention.ms={} retention.bytes={} segment.ms={} min.compaction.lag.ms={} min.cleanable.dirty.ratio={}
",
        pick(rng, &[7_000, 40_000]),
        pick(rng, &[5_000, 15_000]),
        rng.chance(0.85),
        pick(rng, &["delete", "compact", "compact", "compact,delete"]),
        pick(rng, &[-1, 20_000, 60_000]),
        pick(rng, &[-1, -1, 200]),
        pick(rng, &[10_000, 45_000]),
        pick(rng, &[0, 0, 20_000]),
        pick(rng, &[0.1, 0.5, 0.9]),
    ))
}

fn offsets(play: &Play) -> Vec<i64> {
    let records = play.inspect(|world| world.records(LEADER, "t", 0, 0, usize::MAX)).unwrap();
    records.iter().map(|record| record.offset).collect()
}

/// Returns `true` if a record that is written after this time is the first of a segment.
fn starts_segment(play: &Play, after: Duration) -> Option<bool> {
    let mut fork = play.fork();
    let end = play.partition(&t0())?.log_end()?;
    fork.advance(after);
    // Retention also rolls a log, when it deletes the active segment.
    if fork.partition(&t0())?.logs[&LEADER].log_start == end {
        return None;
    }
    fork.run("produce p probe key=probe");
    Some(fork.inspect(|world| world.segments(LEADER, &t0()))?.last()?.base_offset == end)
}

pub(super) fn check(rng: &mut Rng, verdicts: &mut Verdicts) {
    let mut play = cluster(rng);
    play.run("producer p");
    for name in 0..12 {
        let age = pick(rng, &["", "", "", "", " age=15s", " ahead=15s"]);
        play.run(&format!("produce p r{name} key={}{age}", pick(rng, &["a", "a", "b", "c"])));
        if rng.chance(0.3) {
            play.run("roll t-0");
        }
        let limit = pick(rng, &[500, 12_000]);
        play.run(&format!("advance {}ms", 1 + rng.below(limit)));
        let present = offsets(&play);
        if !present.is_empty() {
            check_offset(&play, pick(rng, &present), verdicts);
        }
    }
}

fn check_offset(play: &Play, offset: i64, verdicts: &mut Verdicts) {
    let explanation = play.why(&Question::Retention { partition: t0(), offset: Some(offset), replica: None });
    let context = || format!("offset {offset}\n{}\n{explanation}", play.script);
    let remains_after = |time: Duration| {
        let mut fork = play.fork();
        fork.advance(time.max(Duration::from_millis(1)));
        offsets(&fork).contains(&offset)
    };
    for fact in explanation.facts() {
        match *fact {
            Fact::SegmentDeleted { in_ms, .. } => {
                let after = Duration::from_millis(in_ms);
                verdicts.check("segment deleted", !remains_after(after + MARGIN), context)
            }
            Fact::Compacted { in_ms, .. } => {
                let after = Duration::from_millis(in_ms);
                verdicts.check("compacted", !remains_after(after + MARGIN), context)
            }
            Fact::Permanent => {
                verdicts.check("record stays", remains_after(Duration::from_secs(150)), context)
            }
            Fact::SegmentRolls { in_ms } => {
                let after = Duration::from_millis(in_ms);
                let is_early = after > MARGIN && starts_segment(play, after - MARGIN) == Some(true);
                verdicts.check(
                    "segment rolls",
                    !is_early && starts_segment(play, after + MARGIN) != Some(false),
                    context,
                );
            }
            _ => {}
        }
    }
    // Compaction can become due as its segments age.
    let states_deletion = explanation.facts().any(|fact| matches!(fact, Fact::SegmentDeleted { .. }))
        || explanation.to_string().contains("The segment expires in");
    if !states_deletion && play.script.contains("\"delete\"") {
        verdicts.check("record stays", remains_after(Duration::from_secs(150)), context);
    }
}
