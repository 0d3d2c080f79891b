//! Decides when an application is ready for a scenario's first step.

use std::time::{Duration, Instant};

use klamm_common::state::GroupState;
use klamm_common::trace::phrases::List;
use klamm_scenario::ApplicationScenario;
use klamm_server::{Server, WaitError, block_on};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::{GroupLookup, World};

use crate::own_requests::received;

const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// The time in which a connected application starts to fetch, if it consumes at all.
const JOIN_TIME: Duration = Duration::from_secs(20);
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
}

/// The times at which an application's first requests were noticed.
#[derive(Default)]
struct Start {
    connected: Option<Instant>,
    /// The first Produce or Fetch request.
    active: Option<Instant>,
}

impl Readiness {
    /// Returns the condition for a scenario's `application` line, if it has one.
    pub fn declared_by(scenario: &ApplicationScenario) -> Option<Self> {
        let application = scenario.application()?;
        Some(match application.group.clone() {
            Some(group) => Self::Consuming { group, topic: application.consumes.clone() },
            None => Self::Connected,
        })
    }

    /// Blocks until the application is ready.
    ///
    /// # Errors
    ///
    /// Returns a message with what is missing, after `timeout` or if the wait `is_cancelled`.
    pub fn wait(
        &self,
        server: &Server,
        timeout: Duration,
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let (started, mut start) = (Instant::now(), Start::default());
        loop {
            let Err(reason) = self.check(server, &mut start) else { return Ok(()) };
            if started.elapsed() >= timeout || is_cancelled() {
                return Err(format!(
                    "the application was not ready after {} s: {reason}",
                    started.elapsed().as_secs()
                ));
            }
            std::thread::sleep(CHECK_INTERVAL);
        }
    }

    fn check(&self, server: &Server, start: &mut Start) -> Result<(), String> {
        if !has_received(server, None)? {
            return Err("no client has connected; pass it the cluster's bootstrap servers".to_owned());
        }
        match self {
            Self::Observed => check_observed(server, start),
            Self::Connected => Ok(()),
            Self::Consuming { group, topic } => check_group(server, group, topic.as_deref()),
        }
    }
}

fn has_received(server: &Server, api: Option<ApiKey>) -> Result<bool, String> {
    Ok(received(server, api, None).map_err(|reason| reason.to_string())? > 0)
}

fn check_observed(server: &Server, start: &mut Start) -> Result<(), String> {
    let has_had_time = start.connected.get_or_insert_with(Instant::now).elapsed() >= JOIN_TIME;
    let has_fetched =
        has_received(server, Some(ApiKey::Fetch))? || has_received(server, Some(ApiKey::ShareFetch))?;
    let is_active = has_fetched || has_received(server, Some(ApiKey::Produce))?;
    let has_settled = is_active && start.active.get_or_insert_with(Instant::now).elapsed() >= SETTLE_TIME;
    let mut groups = server.inspect(World::groups);
    groups.retain(|_, status| !status.group.members.is_empty());
    for group in groups.keys() {
        // The fetches of groups that share a `client.id` cannot always be attributed.
        if !(has_had_time && has_fetched) {
            check_group(server, group, None)?;
        }
    }
    let may_be_joining = !has_fetched && has_received(server, Some(ApiKey::FindCoordinator))?;
    if has_had_time || (has_settled && !may_be_joining) {
        return Ok(());
    }
    Err("it has connected, but does not consume yet".to_owned())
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
        match block_on(server.wait_until_consuming(group, topic, CHECK_INTERVAL)) {
            // For a share or streams group, a stable assignment must suffice.
            Ok(()) | Err(WaitError::UnsupportedGroup(_)) => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Ok(())
}
