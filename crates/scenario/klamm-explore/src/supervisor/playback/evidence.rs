//! What the recording and the cluster show about the application, apart from the scenario's
//! clients.

use std::time::Duration;

use anyhow::bail;
use klamm_common::EventId;
use klamm_common::state::GroupType;
use klamm_diagnosis::Finding;
use klamm_diagnosis::activity::{Activity, Consumption, Production};
use klamm_history::wait::LogEnds;
use klamm_scenario_live::ClientOwner;
use klamm_world::World;

use super::lags::{self, Lags, Requirements};
use super::player::Player;
use crate::supervisor::application::{Steps, outage};

/// The facts about the application.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    /// The findings that the scenario does not expect.
    pub(super) findings: Vec<Finding>,
    pub(super) expected_findings: Vec<Finding>,
    /// The findings of a `client.id` that the scenario uses too.
    pub(super) ambiguous_findings: Vec<Finding>,
    pub(super) lags: Lags,
    /// The share groups, whose progress is unknown.
    pub(super) share_groups: Vec<String>,
    pub(super) consumption: Vec<Consumption>,
    pub(super) production: Vec<Production>,
    pub(super) has_produced: bool,
    /// The number of records that it has read, and may have dropped.
    pub(super) missing_writes: usize,
    /// Whether it has received a record, or fetched from one of the scenario's topics.
    pub(super) has_consumed: bool,
    /// A clause about what is still unavailable.
    pub(super) outage: Option<String>,
    /// The time for which it has made no progress.
    pub(super) silence: Duration,
}

impl Evidence {
    /// Replays the recording, and checks the progress towards the `targets`. Returns an error if
    /// the recording does not cover the whole run.
    pub(super) fn collect(
        player: &Player<'_>,
        steps: &Steps,
        targets: Option<&LogEnds>,
    ) -> anyhow::Result<Self> {
        let server = &*player.stage.server;
        if let Some(reason) = server.stop_reason() {
            bail!("the cluster is no longer running: {reason}");
        }
        let mut activity = Activity::replay(&server.recording()?[..], EventId(0))?;
        if let Some(reason) = &activity.analysis.incomplete {
            bail!("{reason}");
        }
        // The members of the scenario's groups are simulated, so the recording has none of their
        // requests.
        let owner = |group: Option<&String>, client: Option<&str>| match (group, client) {
            (None, Some(client)) => steps.own_requests.owner(server, client),
            _ => Ok(ClientOwner::Application),
        };
        let mut evidence =
            Self { has_produced: steps.own_requests.has_other_producer(server)?, ..Self::default() };
        for finding in std::mem::take(&mut activity.analysis.findings) {
            match owner(finding.group.as_ref(), finding.client.as_deref())? {
                ClientOwner::Scenario => {}
                _ if steps.played.expects(&finding) => evidence.expected_findings.push(finding),
                ClientOwner::Application => evidence.findings.push(finding),
                ClientOwner::Both => evidence.ambiguous_findings.push(finding),
            }
        }
        for read in activity.consumption() {
            if read.group.is_some() || owner(None, Some(&read.client))? != ClientOwner::Scenario {
                evidence.consumption.push(read);
            }
        }
        for written in activity.production() {
            if owner(None, Some(&written.client))? != ClientOwner::Scenario {
                evidence.production.push(written);
            }
        }
        evidence.missing_writes = evidence.count_missing_writes(player);
        let reads = lags::reads(server, steps)?;
        let topics = player.scenario.topics();
        evidence.has_consumed =
            reads.iter().any(|read| read.has_received || topics.contains(&&*read.partition.topic));
        let Some(ends) = targets else { return Ok(evidence) };
        server.inspect(|world| {
            if world.history().has_forgotten_reader() {
                bail!("it has had more consumers than klamm keeps track of");
            }
            let needs_commits = !player.settings.no_commits;
            let requirements = Requirements { world, steps, activity: &activity, ends, needs_commits };
            evidence.lags = requirements.check(&reads);
            evidence.outage = outage(world);
            evidence.share_groups = share_groups(world, steps);
            Ok(evidence)
        })
    }

    /// Returns the findings about records whose last attempt has failed. A retry can still follow.
    pub(super) fn unwritten(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.failed_send().is_some())
    }

    /// Returns whether a finding is about a failed send after which the application has written
    /// nothing. It may have stopped, and kept its position in its source.
    pub(super) fn is_last_send(&self, finding: &Finding) -> bool {
        finding.failed_send().is_some()
            && self.production.iter().all(|written| written.last_at_ms <= finding.at_ms)
    }

    pub(super) fn records_read(&self) -> usize {
        Consumption::count_distinct(&self.consumption)
    }

    pub(super) fn records_written(&self) -> usize {
        self.production.iter().map(|written| written.records).sum()
    }

    /// Returns the number by which the application's output falls short of one record for each
    /// record that it has read.
    fn count_missing_writes(&self, player: &Player<'_>) -> usize {
        let declares_output =
            player.scenario.application().is_some_and(|application| application.produces.is_some());
        if player.settings.allow_fewer_writes || !(declares_output || self.has_produced) {
            return 0;
        }
        let partitions = Vec::from_iter(self.consumption.iter().map(|read| &read.partition));
        let inserted = player.scenario.inserted_records(&partitions);
        self.records_read().saturating_sub(inserted + self.records_written())
    }

    /// Returns a measure of what is left to fetch, commit and write.
    pub(super) fn work_left(&self) -> usize {
        let unread = self.lags.all.iter().map(|lag| lag.work);
        unread
            .chain(self.unwritten().map(|finding| finding.count as usize))
            .chain([self.missing_writes])
            .sum()
    }
}

/// Returns the share groups with a member of the application.
fn share_groups(world: &World, steps: &Steps) -> Vec<String> {
    let mut ids = Vec::new();
    for (id, status) in world.groups() {
        let is_of_scenario =
            status.group.members.values().all(|client_id| steps.own_requests.has_client(client_id));
        if GroupType::from_name(status.group.kind) == Some(GroupType::Share) && !is_of_scenario {
            ids.push(id.to_string());
        }
    }
    ids
}
