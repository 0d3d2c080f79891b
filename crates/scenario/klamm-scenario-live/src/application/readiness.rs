//! Decides when an application is ready for a scenario's first step.

use std::time::{Duration, Instant};

use klamm_common::state::GroupState;
use klamm_common::trace::phrases::List;
use klamm_diagnosis::explain::describe_wait;
use klamm_history::wait::partitions_of;
use klamm_scenario::ApplicationScenario;
use klamm_server::plan::application::{Application, Limits, Observation, Signs, Start};
use klamm_server::{Server, WaitError, block_on};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::{GroupLookup, World};

use crate::own_requests::received;

const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// The time in which an application that already produces or fetches starts its other clients.
const SETTLE_TIME: Duration = Duration::from_secs(1);

/// The condition under which an application is ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Readiness {
    /// It has connected, and its groups consume, if it has any.
    Observed,
    /// It has connected.
    Connected,
    /// A group consumes this topic, or else all that it subscribes to.
    Consuming { group: String, topic: Option<String> },
    /// It fetches from every partition of this topic, with or without a group.
    Fetching(String),
}

/// The process of an application that is starting.
pub trait Process {
    /// Returns whether a wait for it is pointless.
    fn has_ended(&self) -> bool;
    /// Returns whether it has kept a CPU busy since the last call.
    fn is_busy_starting(&mut self) -> bool;
}

/// Blocks until an application is ready. `check` returns the signs of that, with a clause about
/// what is missing.
///
/// # Errors
///
/// Returns a message if the limit is exceeded, or the process ends.
pub fn wait_for_start(
    limits: &Limits,
    process: &mut dyn Process,
    check: &mut dyn FnMut() -> (Signs, String),
) -> Result<(), String> {
    let (started, mut application) = (Instant::now(), Application::default());
    loop {
        let (signs, reason) = check();
        let (elapsed, is_starting) = (started.elapsed(), process.is_busy_starting());
        match application.start(Observation { elapsed, is_starting, ..Observation::default() }, signs, limits)
        {
            Start::Ready => return Ok(()),
            Start::Waiting(_) if !process.has_ended() => std::thread::sleep(CHECK_INTERVAL),
            _ => {
                return Err(format!("the application was not ready after {} s: {reason}", elapsed.as_secs()));
            }
        }
    }
}

impl Readiness {
    /// Returns the condition for a scenario's `application` line, if it has one.
    pub fn declared_by(scenario: &ApplicationScenario) -> Option<Self> {
        let application = scenario.application()?;
        Some(match application.group.clone() {
            Some(_) if scenario.no_commits => Self::Fetching(application.consumes.clone()?),
            Some(group) => Self::Consuming { group, topic: application.consumes.clone() },
            None => Self::Connected,
        })
    }

    /// Blocks until the application is ready.
    ///
    /// # Errors
    ///
    /// See [`wait_for_start`].
    pub fn wait(&self, server: &Server, limits: &Limits, process: &mut dyn Process) -> Result<(), String> {
        let mut active_since: Option<Instant> = None;
        wait_for_start(limits, process, &mut || match self.check(server, &mut active_since) {
            Ok(signs) => (signs, "it has connected, but does not consume yet".to_owned()),
            Err(reason) => (Signs::Missing, reason),
        })
    }

    fn check(&self, server: &Server, active_since: &mut Option<Instant>) -> Result<Signs, String> {
        if !has_received(server, None)? {
            return Err("no client has connected; pass it the cluster's bootstrap servers".to_owned());
        }
        match self {
            Self::Observed => return check_observed(server, active_since),
            Self::Connected => {}
            Self::Consuming { group, topic } => check_group(server, group, topic.as_deref())?,
            Self::Fetching(topic) => server.inspect(|world| check_fetching(world, topic))?,
        }
        Ok(Signs::Ready)
    }
}

fn has_received(server: &Server, api: Option<ApiKey>) -> Result<bool, String> {
    Ok(received(server, api, None).map_err(|reason| reason.to_string())? > 0)
}

/// `active_since` is the time at which the first Produce or Fetch request was noticed.
fn check_observed(server: &Server, active_since: &mut Option<Instant>) -> Result<Signs, String> {
    let has_fetched =
        has_received(server, Some(ApiKey::Fetch))? || has_received(server, Some(ApiKey::ShareFetch))?;
    let is_active = has_fetched || has_received(server, Some(ApiKey::Produce))?;
    let has_settled = is_active && active_since.get_or_insert_with(Instant::now).elapsed() >= SETTLE_TIME;
    let mut groups = server.inspect(World::groups);
    groups.retain(|_, status| !status.group.members.is_empty());
    for group in groups.keys() {
        match check_group(server, group, None) {
            // The fetches of groups that share a `client.id` cannot always be attributed.
            Err(_) if has_fetched => return Ok(Signs::Idle),
            result => result?,
        }
    }
    let may_be_joining = !has_fetched && has_received(server, Some(ApiKey::FindCoordinator))?;
    Ok(if has_settled && !may_be_joining { Signs::Ready } else { Signs::Idle })
}

fn check_fetching(world: &World, topic: &str) -> Result<(), String> {
    let partitions = partitions_of(world, topic).unwrap_or_default();
    match partitions
        .iter()
        .find(|partition| world.history().readers_of(world, partition).connections.is_empty())
    {
        Some(partition) => Err(format!("no consumer has fetched from {partition}")),
        None => Ok(()),
    }
}

fn check_group(server: &Server, group: &str, topic: Option<&str>) -> Result<(), String> {
    let id = StrBytes::from(group.to_owned());
    let GroupLookup::Found(details) = server.inspect(|world| world.look_up_group(&id)) else {
        return Err(match &Vec::from_iter(server.inspect(World::groups).into_keys())[..] {
            [] => format!("no consumer has joined group {group}"),
            others => format!("no consumer has joined group {group}; the groups are {}", List(others)),
        });
    };
    if details.state != GroupState::Stable {
        return Err(format!("group {group} is {}", details.state));
    }
    // A step may create the others.
    let existing = server.inspect(World::topics);
    let subscribed = details.subscribed_topics.iter().filter(|topic| existing.contains_key(*topic));
    let topics: Vec<&str> =
        topic.map_or_else(|| subscribed.map(|topic| &**topic).collect(), |topic| vec![topic]);
    for topic in topics {
        match block_on(server.wait_until_consuming(group, topic, CHECK_INTERVAL, describe_wait)) {
            // For a share or streams group, a stable assignment must suffice.
            Ok(()) | Err(WaitError::UnsupportedGroup(_)) => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Ok(())
}
