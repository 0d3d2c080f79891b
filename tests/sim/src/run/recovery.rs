//! The recovery phase of a run: all faults are healed, and the cluster must recover.

use std::time::Duration;

use klamm_world::{ClientId, Command};

use super::{CHECKPOINT_INTERVAL, Runner};

/// The time allowed for recovery after healing: several times the longest session, lag and retry
/// timeout.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(240);
/// The time allowed for replicas to converge after the clients stop: in-flight messages arrive, and
/// followers fetch twice.
const QUIESCENCE_TIMEOUT: Duration = Duration::from_secs(45);
/// The delay before a second check, because a periodic preferred leader election may be in
/// progress.
const RECHECK_DELAY: Duration = Duration::from_secs(3);
/// The time allowed for the group to consume and commit everything after the producers stop.
const GROUP_SETTLE_TIMEOUT: Duration = Duration::from_secs(60);
/// The number of checks during that time.
const GROUP_SETTLE_CHECKS: u32 = 4;
/// The interval at which a brief run checks whether the cluster has recovered.
const RECOVERY_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The length of the recovery phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Recovery {
    /// The full recovery timeout.
    Whole,
    /// Until the cluster has recovered. If it does not, the same as [`Recovery::Whole`].
    Brief,
}

impl Runner<'_> {
    /// Heals every fault, lets the producers finish, waits for recovery, and checks that the
    /// cluster has recovered.
    pub(super) fn heal(&mut self) {
        let healed = self.world.now();
        self.command(Command::HealAll);
        self.checker.all_faults_healed(healed);
        self.keep_reading();
        let nodes: Vec<_> = self.world.nodes().iter().map(|node| node.node).collect();
        for from in &nodes {
            self.command(Command::SetWallSkew { node: *from, millis: 0 });
            for to in nodes.iter().filter(|to| *to != from) {
                self.command(Command::SetLink { from: *from, to: *to, link: self.plan.options.link });
            }
        }
        // Start nodes twice, because a broker may still be shutting down gracefully the first time.
        for part in [1, 3] {
            for node in &nodes {
                if !self.world.is_up(*node) {
                    self.command(Command::Start(*node));
                }
            }
            let is_brief = self.recovery == Recovery::Brief;
            let is_done = |run: &Self| is_brief && run.checker.has_recovered(&run.world, healed);
            if self.advance(RECOVERY_TIMEOUT * part / 4, is_done) {
                return self.checker.check_recovered(&self.world);
            }
        }
        if !self.should_continue() {
            return;
        }
        self.checker.checkpoint(&self.world);
        self.checker.check_delivery(&self.world);
        let (clients, members) = (self.plan.options.clients(), self.plan.options.members.len());
        for client in 0..clients - members {
            self.command(Command::StopClient(ClientId(client as u32)));
        }
        if !self.active_members.is_empty() {
            for _ in 0..GROUP_SETTLE_CHECKS {
                self.advance(GROUP_SETTLE_TIMEOUT / GROUP_SETTLE_CHECKS, |_| false);
                if !self.should_continue() {
                    return;
                }
                if self.checker.are_groups_healthy(&self.world) {
                    break;
                }
            }
            self.checker.check_group_liveness(&self.world);
        }
        for client in clients - members..clients {
            self.command(Command::StopClient(ClientId(client as u32)));
        }
        self.run_until(self.world.now() + QUIESCENCE_TIMEOUT);
        if self.should_continue() && !self.checker.is_healthy(&self.world) {
            self.run_until(self.world.now() + RECHECK_DELAY);
        }
        if self.should_continue() {
            self.checker.check_liveness(&self.world);
        }
    }

    /// Advances time while the members keep consuming. Returns `true` if `is_done` ended it early.
    fn advance(&mut self, time: Duration, is_done: impl Fn(&Self) -> bool) -> bool {
        let end = self.world.now() + time;
        let mut reads_at = self.world.now();
        while self.should_continue() && self.world.now() < end {
            if self.world.now() >= reads_at {
                self.keep_reading();
                reads_at += CHECKPOINT_INTERVAL;
            }
            self.run_until(end.min(reads_at).min(self.world.now() + RECOVERY_POLL_INTERVAL));
            if self.should_continue() && is_done(self) {
                return true;
            }
        }
        false
    }
}
