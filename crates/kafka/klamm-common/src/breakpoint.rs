//! Breakpoints: named points at which a test can pause part of a node's work.

use klamm_sorted::SortedSet;
pub use klamm_types::fault::BreakpointKind;

use crate::ctx::Ctx;
use crate::effect::Effect;
use crate::ids::TopicPartition;

/// The armed breakpoints of one node. If there are none, checking a location costs one branch.
#[derive(Debug, Clone, Default)]
pub struct Breakpoints {
    armed: Vec<ArmedBreakpoint>,
}

#[derive(Debug, Clone)]
struct ArmedBreakpoint {
    fault: u32,
    at: BreakpointKind,
    partition: Option<TopicPartition>,
    /// The number of hits to ignore before pausing.
    skip: u32,
    /// The partitions paused at this breakpoint.
    paused: SortedSet<TopicPartition>,
}

/// The result of reaching a breakpoint location.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BreakpointAction {
    /// Continue.
    Continue,
    /// Pause, and report to the world that the breakpoint with this fault id was hit.
    Hit(u32),
    /// Stay paused. The hit has already been reported.
    StayPaused,
}

impl Breakpoints {
    /// Returns whether no breakpoint is armed.
    pub const fn is_empty(&self) -> bool {
        self.armed.is_empty()
    }

    /// Arms a breakpoint that pauses from the `nth` hit on.
    pub fn arm(&mut self, fault: u32, at: BreakpointKind, partition: Option<TopicPartition>, nth: u32) {
        self.armed.push(ArmedBreakpoint {
            fault,
            at,
            partition,
            skip: nth.saturating_sub(1),
            paused: SortedSet::new(),
        });
    }

    /// Disarms a breakpoint. Returns its location and the partitions that were paused there.
    pub fn disarm(&mut self, fault: u32) -> Option<(BreakpointKind, SortedSet<TopicPartition>)> {
        let armed = self.armed.iter().position(|armed| armed.fault == fault);
        armed.map(|armed| self.armed.remove(armed)).map(|armed| (armed.at, armed.paused))
    }

    /// Discards the paused state of a partition whose work will not resume. The next time that the
    /// partition reaches this location counts as a new hit.
    pub fn abandon(&mut self, at: BreakpointKind, partition: &TopicPartition) {
        for armed in self.armed.iter_mut().filter(|armed| armed.at == at) {
            armed.paused.remove(partition);
        }
    }

    /// Checks whether a partition that has reached a location must pause.
    pub fn check(&mut self, at: BreakpointKind, partition: &TopicPartition) -> BreakpointAction {
        for armed in &mut self.armed {
            if armed.at != at || armed.partition.as_ref().is_some_and(|only| only != partition) {
                continue;
            }
            if armed.paused.contains(partition) {
                return BreakpointAction::StayPaused;
            }
            if armed.skip > 0 {
                armed.skip -= 1;
                continue;
            }
            armed.paused.insert(partition.clone());
            return BreakpointAction::Hit(armed.fault);
        }
        BreakpointAction::Continue
    }

    /// Like [`Breakpoints::check`], but also reports a new hit to the world. Returns whether to
    /// pause.
    pub fn check_and_report(
        &mut self,
        ctx: &mut Ctx<'_>,
        at: BreakpointKind,
        partition: &TopicPartition,
    ) -> bool {
        match self.check(at, partition) {
            BreakpointAction::Continue => false,
            BreakpointAction::StayPaused => true,
            BreakpointAction::Hit(fault) => {
                ctx.effects.push(Effect::BreakpointReached { fault, at, partition: partition.clone() });
                true
            }
        }
    }

    /// Returns whether a partition is paused at a location.
    pub fn is_paused(&self, at: BreakpointKind, partition: &TopicPartition) -> bool {
        self.armed.iter().any(|armed| armed.at == at && armed.paused.contains(partition))
    }

    /// Returns the number of partitions paused at a breakpoint.
    pub fn paused_count(&self, fault: u32) -> usize {
        self.armed.iter().filter(|armed| armed.fault == fault).map(|armed| armed.paused.len()).sum()
    }
}
