//! Waits until the application has caught up or is stuck.

use std::time::{Duration, Instant};

use klamm_history::Host;
use klamm_history::wait::{AcknowledgedRecords, LogEnds, RecordCounter, check_caught_up};
use klamm_server::plan::application::{Application, Observation, Setback};
use klamm_world::World;

use super::evidence::Evidence;
use super::player::Player;
use crate::supervisor::application::Steps;

/// The time after the last commit in which further output may arrive.
const LINGER: Duration = Duration::from_secs(1);
/// The first time between two replays of the recording. It exceeds `auto.commit.interval.ms`.
const FIRST_REPLAY_INTERVAL: Duration = Duration::from_secs(6);
/// The longest backoff that the duration of a scenario explains.
const MAX_BACKOFF: Duration = Duration::from_mins(5);

/// Returns the evidence once the application has no work left, or has made no progress for too
/// long.
pub(super) fn run(
    player: &Player<'_>,
    steps: &Steps,
    targets: &LogEnds,
    startup: Duration,
) -> anyhow::Result<Evidence> {
    let stage = &player.stage;
    let setback = Setback {
        outage: steps.played.duration.min(MAX_BACKOFF),
        session_timeout: stage.server.inspect(longest_session_timeout),
        has_changed_topic: player.scenario.creates_partitions(),
    };
    let limit = player.settings.catch_up_timeout.unwrap_or_else(|| setback.allowed_silence() + startup);
    let (started, mut application, mut least_work) = (Instant::now(), Application::default(), usize::MAX);
    stage.wait(FIRST_REPLAY_INTERVAL.min(limit), || has_committed_everything(player));
    stage.wait(LINGER, || false);
    loop {
        let has_exited = stage.is_cancelled();
        let mut evidence = Evidence::collect(player, steps, Some(targets))?;
        let (elapsed, is_rebalancing) = (started.elapsed(), evidence.lags.is_rebalancing);
        let observation = Observation { elapsed, is_rebalancing, ..Observation::default() };
        evidence.silence = application.silence(observation, evidence.work_left() < least_work);
        least_work = least_work.min(evidence.work_left());
        if evidence.work_left() == 0 || evidence.silence >= limit || has_exited {
            return Ok(evidence);
        }
        let interval = elapsed.max(FIRST_REPLAY_INTERVAL).min(limit.saturating_sub(evidence.silence));
        let awaits_commit = !has_committed_everything(player);
        stage.wait(interval, || awaits_commit && has_committed_everything(player));
    }
}

/// Returns whether the groups with members have caught up. Unlike the evidence, this needs no
/// replay.
fn has_committed_everything(player: &Player<'_>) -> bool {
    player.stage.server.inspect(|world| {
        world.groups().iter().all(|(id, status)| {
            let (mut acknowledged, mut counter) = (AcknowledgedRecords::default(), RecordCounter::default());
            status.group.members.is_empty()
                || check_caught_up(world, &[], id, &LogEnds::default(), &mut acknowledged, &mut counter)
                    .is_ok()
        })
    })
}

/// Returns the longest session timeout of the application's consumers.
fn longest_session_timeout(world: &World) -> Duration {
    let members = world.history().members().map(|(_, member)| member);
    let external = members.filter(|member| member.identity.host != Host::Simulated);
    external.filter_map(|member| member.session_timeout).max().unwrap_or_default()
}
