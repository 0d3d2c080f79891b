//! Plans script fragments, one at a time, for a cluster that is already running and changes
//! independently.

use std::time::Duration;

use klamm_common::{LegacyBehaviors, NodeId};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

use super::portable::{self, ClusterAccess};
use super::repeat::Repeats;
use super::runs::report_unused_blocks;
use super::{ClusterSpec, PlannedStep, Planner, Run, Symbols, limits, validate};
use crate::error::{ScenarioError, ScenarioErrors};
use crate::line::Line;
use crate::syntax::parse;

/// The state of the cluster at the time a fragment is planned, including changes made by others.
#[derive(Debug)]
pub(crate) struct LiveState {
    /// Whether this is an external cluster reached through a proxy.
    pub(crate) is_proxied: bool,
    pub(crate) release: KafkaVersion,
    pub(crate) brokers: SortedSet<NodeId>,
    pub(crate) controllers: SortedSet<NodeId>,
    pub(crate) combined: klamm_world::CombinedNodes,
    pub(crate) down: SortedSet<NodeId>,
    pub(crate) paused: SortedSet<NodeId>,
    /// The partition count of each topic.
    pub(crate) topics: SortedMap<String, i32>,
    /// The groups, and whether each has members.
    pub(crate) groups: SortedMap<String, bool>,
    /// The named faults, and whether each can still fire.
    pub(crate) faults: SortedMap<String, bool>,
    /// Whether any fault can still fire.
    pub(crate) has_active_faults: bool,
    /// The time elapsed since the first step.
    pub(crate) elapsed: Duration,
}

/// A planned fragment.
#[derive(Debug)]
pub(crate) struct Fragment {
    lines: Vec<Line>,
    live: LiveState,
    /// The symbol tables before the first line and after the last.
    names_before: Symbols,
    names_after: Symbols,
    /// The steps of each top-level line.
    pub(crate) steps: Vec<Vec<PlannedStep>>,
}

impl Fragment {
    /// Returns the symbol table after the first `count` lines.
    pub(crate) fn names_after(self, count: usize) -> Symbols {
        if count >= self.lines.len() {
            return self.names_after;
        }
        // Planning again is cheaper than keeping a copy of the table for each line.
        plan_lines(&self.lines[..count], self.names_before, &self.live, &mut Vec::new()).1
    }
}

impl Symbols {
    fn update(&mut self, live: &LiveState) {
        self.allows_name_reuse = true;
        self.brokers.clone_from(&live.brokers);
        self.controllers.clone_from(&live.controllers);
        self.combined.clone_from(&live.combined);
        self.down.clone_from(&live.down);
        self.maybe_down.clear();
        self.paused.clone_from(&live.paused);
        // Topics that start with `__` do not count when a step omits the partition.
        let is_internal = |topic: &str| topic.starts_with("__");
        self.topics = live
            .topics
            .iter()
            .filter(|(topic, _)| !is_internal(topic))
            .map(|(name, count)| (name.clone(), *count))
            .collect();
        self.all_topics = live.topics.keys().cloned().collect();
        self.replicas.clear();
        self.groups.extend(live.groups.keys().cloned());
        self.active_groups =
            live.groups.iter().filter(|(_, joined)| **joined).map(|(name, _)| name.clone()).collect();
        self.has_coordinators = live.topics.keys().any(|topic| is_internal(topic));
        self.faults = live.faults.keys().cloned().collect();
        self.armed = live.faults.iter().filter(|(_, armed)| **armed).map(|(name, _)| name.clone()).collect();
        self.has_active_faults = live.has_active_faults;
    }
}

/// Plans a fragment line by line. If any line is invalid, none of it may run.
pub(crate) fn plan(
    name: &str,
    text: &str,
    names: &Symbols,
    live: LiveState,
) -> Result<Fragment, ScenarioErrors> {
    let scenario = parse(name, text)?;
    if live.is_proxied {
        portable::check(name, text, &scenario, ClusterAccess::Proxied)?;
    }
    let mut names = names.clone();
    names.update(&live);
    names.all_topics.extend(validate::created_topics(&scenario.lines));
    let mut diagnostics = Vec::new();
    let (steps, names_after) = plan_lines(&scenario.lines, names.clone(), &live, &mut diagnostics);
    if !diagnostics.is_empty() {
        return Err(ScenarioErrors::new(name, text, diagnostics));
    }
    Ok(Fragment { lines: scenario.lines, live, names_before: names, names_after, steps })
}

/// Returns the steps of each line, and the symbol table after them.
fn plan_lines(
    lines: &[Line],
    names: Symbols,
    live: &LiveState,
    diagnostics: &mut Vec<ScenarioError>,
) -> (Vec<Vec<PlannedStep>>, Symbols) {
    let mut used_blocks = SortedSet::new();
    let cluster = ClusterSpec {
        release: live.release,
        legacy: LegacyBehaviors::of(live.release),
        ..ClusterSpec::default()
    };
    let run = Run { version: Some(live.release.to_string()), cluster, ..Run::default() };
    let mut planner = Planner {
        run,
        names,
        diagnostics,
        used_blocks: &mut used_blocks,
        variants: &[],
        steps_started: true,
        elapsed: live.elapsed,
        until: None,
        budget: Some(limits::MAX_PLAN_BYTES),
        captured_symbols: Symbols::default(),
        repeats: Repeats::default(),
    };
    let plan_line = |line| {
        planner.steps(std::slice::from_ref(line));
        std::mem::take(&mut planner.run.steps)
    };
    let steps = lines.iter().map(plan_line).collect();
    if !planner.must_stop() {
        report_unused_blocks(lines, planner.used_blocks, planner.diagnostics);
    }
    (steps, planner.names)
}
