//! The course of a lasting fault, from the moment that it fires to its end.
//!
//! The cluster keeps the time of every such fault. `klamm explore` follows the journal for those
//! that affect the service's processes.

use std::sync::Arc;
use std::time::Duration;

use crate::plan::run_dir::DEFAULT_FAULT_DURATION;
use crate::plan::{Action, Entry, Step};
use klamm_types::Error;
use klamm_world::fault::{ClusterFault, Link, NetworkFault, Peer};
use klamm_world::{Fault, FaultId, World};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use super::{Source, real_time_ms};
use crate::driver::{Driver, State};
use crate::server::maintenance;
use crate::topics::{self, TopicLayout};

/// The time that an operation on the cluster may take.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(120);
/// The time between the steps of a change to a topic, in which clients can act on the first.
const PAUSE: Duration = Duration::from_secs(2);
/// The default of `metadata.max.age.ms`. An exploration with longer faults has the time to wait for
/// the clients' own refresh.
const METADATA_MAX_AGE: Duration = Duration::from_mins(5);

/// A lasting fault that has fired.
#[derive(Debug)]
pub(crate) struct Lasting {
    pub(super) source: Source,
    pub(super) step: Step,
    pub(super) duration: Duration,
    /// The world's fault to heal at the end.
    pub(super) fault: Option<FaultId>,
    /// The topic to create at the end.
    pub(super) topic: Option<TopicLayout>,
}

/// Carries out the lasting faults of a cluster.
pub(crate) async fn run(driver: Arc<Driver>, mut fired: mpsc::UnboundedReceiver<Lasting>) {
    while let Some(lasting) = fired.recv().await {
        let result = wait(&driver, &lasting).await;
        driver.with("explore", |state| end(state, &lasting, result));
        if lasting.step.action == Action::AddPartitions && lasting.duration < METADATA_MAX_AGE {
            // Records can reach the new partition before consumers know of it.
            sleep(PAUSE).await;
            driver.with("explore", |state| {
                make_clients_refresh_metadata(state);
                // librdkafka checks its subscription only in its periodic refresh, and in a
                // rebalance.
                for group in state.world.groups().into_keys() {
                    let _ = state.inject(Fault::from(ClusterFault::ForceRebalance { group }));
                }
            });
        }
    }
}

async fn wait(driver: &Arc<Driver>, lasting: &Lasting) -> Result<(), Error> {
    let name = &lasting.step.point.topic.text;
    match lasting.step.action.base() {
        Action::CrashKeepMember => {}
        Action::RollingRestart => maintenance::rolling_restart(driver, OPERATION_TIMEOUT).await?,
        Action::AddPartitions => topics::add_partition(driver, name, OPERATION_TIMEOUT).await?,
        Action::RecreateTopic => {
            // The records that are deleted before they are consumed would count as lost.
            sleep(PAUSE).await;
            let consumed = driver.wait_for("explore", |state| is_committed(&state.world, name).then_some(()));
            let lag = driver.inspect("explore", |state| state.explored_dir().map(|dir| dir.lag));
            let _ = timeout(DEFAULT_FAULT_DURATION + lag.unwrap_or_default(), consumed).await;
            topics::delete(driver, name, OPERATION_TIMEOUT).await?;
            sleep(PAUSE).await;
        }
        _ => sleep(lasting.duration).await,
    }
    match &lasting.topic {
        // A client may have created it through the admin API.
        Some(topic) if driver.inspect("explore", |state| state.world.partition(name, 0).is_none()) => {
            topics::restore(driver, topic, OPERATION_TIMEOUT).await
        }
        _ => Ok(()),
    }
}

fn end(state: &mut State, lasting: &Lasting, result: Result<(), Error>) {
    let Some(mut explorer) = state.explorer.take() else { return };
    match lasting.fault {
        // Otherwise a retry could succeed before the service is killed.
        fault if lasting.step.action == Action::CrashWhileWritesFail => {
            explorer.services.heal_at_restart(&lasting.step.point.service, fault);
        }
        // The test may have healed it.
        Some(fault) => drop(state.heal(fault)),
        None => {}
    }
    if let Some(mut missing) = explorer.missing_topic.take() {
        missing.stop_hiding(state);
        if lasting.duration < METADATA_MAX_AGE {
            make_clients_refresh_metadata(state);
        }
    }
    if let Some(progress) = explorer.plans.get_mut(&lasting.source) {
        let entry = match result {
            Err(error) if !progress.dir.as_ref().is_some_and(|dir| dir.report_inapplicable(&error)) => {
                Entry::Died(format!("the fault {} failed: {error}", lasting.step.action))
            }
            _ => progress.tracker.ended(real_time_ms()),
        };
        progress.log(entry);
    }
    state.explorer = Some(explorer);
}

/// Closes the clients' connections. They would otherwise notice a change to a topic only after
/// [`METADATA_MAX_AGE`].
fn make_clients_refresh_metadata(state: &mut State) {
    for broker in Vec::from_iter(state.world.settings().brokers.iter().map(|broker| broker.node)) {
        let _ = state.inject(Fault::from(NetworkFault::Reset { link: Link::between(Peer::Clients, broker) }));
    }
}

/// Returns whether each record of a topic has been committed by some group.
fn is_committed(world: &World, topic: &str) -> bool {
    let groups = world.groups();
    let mut ends = (0..).map_while(|index| Some((index, world.partition(topic, index)?.high_watermark())));
    ends.all(|(index, end)| {
        let mut offsets = groups.values().flat_map(|status| &status.group.offsets);
        end == Some(0)
            || offsets.any(|(of, offset)| (&*of.topic, of.partition, Some(*offset)) == (topic, index, end))
    })
}
