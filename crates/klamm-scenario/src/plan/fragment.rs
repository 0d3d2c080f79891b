//! Plans script fragments, one at a time, for a cluster that is already running and changes
//! independently.

use std::time::Duration;

use klamm_node::{Eras, NodeId};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

use super::portable::{self, Reach};
use super::runs::never_run;
use super::{ClusterSpec, Names, Planned, Planner, Run, possible};
use crate::error::Mistakes;
use crate::syntax::parse;

/// The state of the cluster at the time a fragment is planned, including changes made by others.
#[derive(Debug)]
pub(crate) struct Present {
    /// Whether this is an external cluster reached through a proxy.
    pub(crate) is_proxied: bool,
    pub(crate) release: KafkaVersion,
    pub(crate) brokers: SortedSet<NodeId>,
    pub(crate) controllers: SortedSet<NodeId>,
    pub(crate) down: SortedSet<NodeId>,
    pub(crate) paused: SortedSet<NodeId>,
    /// The partition count of each topic.
    pub(crate) topics: SortedMap<String, i32>,
    /// The groups, and whether each has members.
    pub(crate) groups: SortedMap<String, bool>,
    /// The named faults, and whether each can still fire.
    pub(crate) faults: SortedMap<String, bool>,
    /// Whether any fault can still fire.
    pub(crate) broken: bool,
    /// The time elapsed since the first step.
    pub(crate) passed: Duration,
}

/// The steps of one top-level line, and the symbol table after it.
#[derive(Debug)]
pub(crate) struct Part {
    pub(crate) steps: Vec<Planned>,
    pub(crate) names: Names,
}

impl Names {
    fn update(&mut self, present: &Present) {
        self.reused = true;
        self.brokers.clone_from(&present.brokers);
        self.controllers.clone_from(&present.controllers);
        self.down.clone_from(&present.down);
        self.paused.clone_from(&present.paused);
        // Internal topics do not count when a step omits the partition.
        let own = |topic: &str| topic.starts_with("__");
        self.topics = present
            .topics
            .iter()
            .filter(|(topic, _)| !own(topic))
            .map(|(name, count)| (name.clone(), *count))
            .collect();
        self.ever = present.topics.keys().cloned().collect();
        self.replicas.clear();
        self.groups.extend(present.groups.keys().cloned());
        self.joined =
            present.groups.iter().filter(|(_, joined)| **joined).map(|(name, _)| name.clone()).collect();
        self.coordinated = present.topics.keys().any(|topic| own(topic));
        self.faults = present.faults.keys().cloned().collect();
        self.armed =
            present.faults.iter().filter(|(_, armed)| **armed).map(|(name, _)| name.clone()).collect();
        self.broken = present.broken;
    }
}

/// Plans a fragment line by line. If any line is invalid, none of it may run.
pub(crate) fn plan(name: &str, text: &str, names: &Names, present: &Present) -> Result<Vec<Part>, Mistakes> {
    let scenario = parse(name, text)?;
    if present.is_proxied {
        portable::check(name, text, &scenario, Reach::Proxied)?;
    }
    let (mut mistakes, mut seen) = (Vec::new(), SortedSet::new());
    let mut names = names.clone();
    names.update(present);
    names.ever.extend(possible::topics(&scenario.lines));
    let cluster =
        ClusterSpec { release: present.release, eras: Eras::of(present.release), ..ClusterSpec::default() };
    let run = Run {
        version: Some(present.release.to_string()),
        variant: None,
        cluster,
        topics: Vec::new(),
        users: Vec::new(),
        steps: Vec::new(),
    };
    let mut planner = Planner {
        run,
        names,
        mistakes: &mut mistakes,
        seen: &mut seen,
        variants: &[],
        begun: true,
        passed: present.passed,
        until: None,
        known: Names::default(),
    };
    let mut parts = Vec::new();
    for line in &scenario.lines {
        planner.steps(std::slice::from_ref(line));
        parts.push(Part { steps: std::mem::take(&mut planner.run.steps), names: planner.names.clone() });
    }
    never_run(&scenario.lines, &seen, &mut mistakes);
    if mistakes.is_empty() { Ok(parts) } else { Err(Mistakes::new(name, text, mistakes)) }
}
