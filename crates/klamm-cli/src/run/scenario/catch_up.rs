//! Ends a scenario's faults, and waits until the application has caught up or is stuck.

use std::time::{Duration, Instant};

use klamm_common::trace::phrases::List;
use klamm_explore::service::{ServiceState, Silence, Timing};
use klamm_world::clients::Host;
use klamm_world::wait::{LogEnds, RecordCounter, check_caught_up};
use klamm_world::{Command, World};

use super::evidence::{Evidence, outage};
use super::player::{Player, Steps};
use crate::run::note;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The time in which the controller replaces a crashed leader, and a follower rejoins its ISR.
const FAILOVER_TIME: Duration = Duration::from_secs(15);
/// The time in which the cluster recovers once all its nodes are running.
const RECOVERY_TIME: Duration = Duration::from_secs(60);
/// The time after the last commit in which further output may arrive.
const LINGER: Duration = Duration::from_secs(1);
/// The first time between two replays of the recording. It exceeds `auto.commit.interval.ms`.
const FIRST_REPLAY_INTERVAL: Duration = Duration::from_secs(6);
/// The longest backoff that the duration of a scenario explains.
const MAX_BACKOFF: Duration = Duration::from_mins(5);

/// Returns the evidence once the application has no work left, or has made no progress for too
/// long.
pub(super) fn run(player: &Player<'_>, steps: &mut Steps) -> anyhow::Result<Evidence> {
    end_outages(player);
    steps.targets = Some(player.server.inspect(LogEnds::of));
    let mut state = ServiceState {
        session_timeout: player.server.inspect(longest_session_timeout),
        last_outage: steps.played.duration.min(MAX_BACKOFF),
        has_changed_topic: player.scenario.creates_partitions(),
        ..ServiceState::default()
    };
    let timing = Timing { startup: steps.startup, ..Timing::default() };
    let limit = player.options.catch_up_timeout.unwrap_or_else(|| timing.allowed_silence(&state));
    let (started, mut silence) = (Instant::now(), Silence::new(&state));
    let mut least_work = usize::MAX;
    wait(player, FIRST_REPLAY_INTERVAL.min(limit), || has_committed_everything(player));
    wait(player, LINGER, || false);
    loop {
        let has_exited = player.has_exited();
        let mut evidence = Evidence::collect(player, steps)?;
        state.elapsed = started.elapsed();
        state.is_rebalancing = evidence.lags.is_rebalancing;
        evidence.silence = silence.update(&state, evidence.work_left() < least_work);
        least_work = least_work.min(evidence.work_left());
        if evidence.work_left() == 0 || evidence.silence >= limit || has_exited {
            return Ok(evidence);
        }
        let interval = state.elapsed.max(FIRST_REPLAY_INTERVAL).min(limit.saturating_sub(evidence.silence));
        let awaits_commit = !has_committed_everything(player);
        wait(player, interval, || awaits_commit && has_committed_everything(player));
    }
}

/// Heals all faults. Stopped nodes stay down, unless a partition is unavailable without them.
fn end_outages(player: &Player<'_>) {
    let server = &player.server;
    server.heal_everything();
    let is_available = || server.inspect(outage).is_none();
    wait(player, FAILOVER_TIME, is_available);
    let Some(reason) = server.inspect(outage).filter(|_| !player.has_exited()) else { return };
    let stopped =
        Vec::from_iter(server.inspect(World::nodes).iter().filter(|node| !node.up).map(|node| node.node));
    if !stopped.is_empty() {
        note(&format!("starting the stopped nodes ({}), because {reason}", List(&stopped)));
    }
    for node in stopped {
        server.command(Command::Start(node));
    }
    wait(player, RECOVERY_TIME, is_available);
}

/// Returns whether the groups with members have caught up. Unlike the evidence, this needs no
/// replay.
fn has_committed_everything(player: &Player<'_>) -> bool {
    player.server.inspect(|world| {
        world.groups().iter().all(|(id, status)| {
            let check =
                || check_caught_up(world, &[], id, &LogEnds::default(), &mut RecordCounter::default());
            status.group.members.is_empty() || check().is_ok_and(|unreplicated| unreplicated.is_empty())
        })
    })
}

/// Returns the longest session timeout of the application's consumers.
fn longest_session_timeout(world: &World) -> Duration {
    let members = world.client_table().members().map(|(_, member)| member);
    let external = members.filter(|member| member.identity.host != Host::Simulated);
    external.filter_map(|member| member.session_timeout).max().unwrap_or_default()
}

fn wait(player: &Player<'_>, limit: Duration, condition: impl Fn() -> bool) {
    let started = Instant::now();
    while started.elapsed() < limit && !player.has_exited() && !condition() {
        std::thread::sleep(CHECK_INTERVAL);
    }
}
