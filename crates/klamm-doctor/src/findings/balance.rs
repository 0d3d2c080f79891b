//! Findings about uneven load across brokers.

use std::collections::BTreeMap;

use super::placement::place_anew;
use super::{Area, Case, Finding, Severity, Subject, bytes, count};

const ADVICE: &str = "Reassign partitions: the first command generates a plan, and the second executes it.";

fn place_all_anew(case: Case<'_>) -> Vec<String> {
    place_anew(case, case.seen.topics.iter().filter(|topic| !topic.is_internal)).into()
}

pub(super) fn leaders(case: Case<'_>) -> Option<Finding> {
    let mut led: BTreeMap<i32, i64> = case.seen.brokers.iter().map(|broker| (broker.id, 0)).collect();
    for leader in case.seen.partitions().filter_map(|(_, partition)| partition.leader) {
        *led.entry(leader).or_default() += 1;
    }
    if !case.limits.is_leader_skewed(led.values().copied()) {
        return None;
    }
    let mut subjects: Vec<_> = led.into_iter().collect();
    subjects.sort_by_key(|(id, led)| (-led, *id));
    let subject = |(id, led): (i32, i64)| {
        let led = usize::try_from(led).unwrap_or(0);
        Subject::new(format!("broker {id}"), format!("leads {}", count(led, "partition")))
    };
    let mut commands = place_all_anew(case);
    let elect = case.tool("kafka-leader-election").words("--election-type preferred --all-topic-partitions");
    commands.push(elect.text());
    Some(Finding {
        kind: "leaders-uneven",
        severity: Severity::Notice,
        area: Area::Balance,
        title: "Partition leadership is unevenly distributed across brokers".to_owned(),
        meaning: "Clients produce to and fetch from leaders, so some brokers are busy while others are idle.",
        since: None,
        subjects: subjects.into_iter().map(subject).collect(),
        advice: format!(
            "{ADVICE} Once the reassignment has finished, the third runs a preferred leader election."
        ),
        commands,
        otherwise: None,
    })
}

pub(super) fn sizes(case: Case<'_>) -> Option<Finding> {
    // Skip brokers that did not report their size, instead of counting them as empty.
    let told = || case.seen.brokers.iter().filter(|broker| !broker.directories.is_empty());
    if !case.limits.is_size_skewed(told().map(|broker| broker.size())) {
        return None;
    }
    let mut brokers: Vec<_> = told().collect();
    brokers.sort_by_key(|broker| (-broker.size(), broker.id));
    Some(Finding {
        kind: "sizes-uneven",
        severity: Severity::Notice,
        area: Area::Balance,
        title: "Data is unevenly distributed across brokers".to_owned(),
        meaning: "The brokers with the most data fill their disks first, and take the longest to recover.",
        since: None,
        subjects: brokers
            .iter()
            .map(|broker| Subject::new(format!("broker {}", broker.id), bytes(broker.size())))
            .collect(),
        advice: ADVICE.to_owned(),
        commands: place_all_anew(case),
        otherwise: None,
    })
}
