//! The end of a run: every fault is healed, and all has to become well.

use std::time::Duration;

use klamm_world::{ClientId, Command};

use super::{CHECKPOINT, Runner};

/// How long the cluster has to become well once everything is healed: the longest session, lag and
/// retry, several times over.
const RECOVERY: Duration = Duration::from_secs(240);
/// How long all takes to become equal once nobody sends anything more: what is on its way arrives,
/// followers fetch twice.
const QUIET: Duration = Duration::from_secs(45);
/// How much later it is looked at once more: the controller moves leaders to the preferred replicas
/// now and then, and one may be on its way.
const SECOND_LOOK: Duration = Duration::from_secs(3);
/// How long a group has to read and commit what there is once nobody sends anything more.
const SETTLE: Duration = Duration::from_secs(60);
/// How often it is looked at meanwhile.
const SETTLES: u32 = 4;
/// How often a brief run asks whether the cluster has recovered.
const GLANCE: Duration = Duration::from_millis(250);

/// How long a run goes on after its faults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Recovery {
    /// For all the time that recovery may take.
    Whole,
    /// Until the cluster has recovered; if it does not, as [`Recovery::Whole`].
    Brief,
}

impl Runner<'_> {
    /// Ends every fault, lets producers finish, gives the cluster the time that recovery may take,
    /// and looks whether all is well.
    pub(super) fn heal(&mut self) {
        let healed = self.world.now();
        self.command(Command::HealAll);
        self.checker.calm(healed);
        self.keep_reading();
        let nodes: Vec<_> = self.world.nodes().iter().map(|node| node.node).collect();
        for from in &nodes {
            self.command(Command::SetWallSkew { node: *from, millis: 0 });
            for to in nodes.iter().filter(|to| *to != from) {
                self.command(Command::SetLink { from: *from, to: *to, link: self.plan.options.link });
            }
        }
        // Twice: a broker may still be stopping in order.
        for part in [1, 3] {
            for node in &nodes {
                if !self.world.is_up(*node) {
                    self.command(Command::Start(*node));
                }
            }
            let is_brief = self.recovery == Recovery::Brief;
            let is_over = |run: &Self| is_brief && run.checker.has_recovered(&run.world, healed);
            if self.pass(RECOVERY * part / 4, is_over) {
                return self.checker.checkpoint(&self.world);
            }
        }
        if !self.goes_on() {
            return;
        }
        self.checker.checkpoint(&self.world);
        self.checker.delivered(&self.world);
        let (clients, members) = (self.plan.options.clients(), self.plan.options.members.len());
        for client in 0..clients - members {
            self.command(Command::StopClient(ClientId(client as u32)));
        }
        if !self.present.is_empty() {
            for _ in 0..SETTLES {
                self.pass(SETTLE / SETTLES, |_| false);
                if !self.goes_on() {
                    return;
                }
                if self.checker.has_settled(&self.world) {
                    break;
                }
            }
            self.checker.settled(&self.world);
        }
        for client in clients - members..clients {
            self.command(Command::StopClient(ClientId(client as u32)));
        }
        self.run_until(self.world.now() + QUIET);
        if self.goes_on() && !self.checker.is_well(&self.world) {
            self.run_until(self.world.now() + SECOND_LOOK);
        }
        if self.goes_on() {
            self.checker.healed(&self.world);
        }
    }

    /// Lets time pass, while members go on reading. True when it ends early, because `is_over`.
    fn pass(&mut self, time: Duration, is_over: impl Fn(&Self) -> bool) -> bool {
        let end = self.world.now() + time;
        let mut reads_at = self.world.now();
        while self.goes_on() && self.world.now() < end {
            if self.world.now() >= reads_at {
                self.keep_reading();
                reads_at += CHECKPOINT;
            }
            self.run_until(end.min(reads_at).min(self.world.now() + GLANCE));
            if self.goes_on() && is_over(self) {
                return true;
            }
        }
        false
    }
}
