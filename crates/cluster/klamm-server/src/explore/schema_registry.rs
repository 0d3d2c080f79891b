//! Names requests to the Schema Registry, and injects the faults of a plan at them.

use std::time::Duration;

use crate::plan::{Action, Api, Point, Sighting};
use klamm_world::fault::{SchemaRegistryAction, SchemaRegistryMatch, SchemaRegistryRequest};
use klamm_world::{Fault, FaultError};

use super::sightings::Target;
use crate::driver::State;

/// The number of attempts that fail while the registry is down. Confluent's serializers retry three
/// times, and Java's HTTP client sends each of those attempts twice.
const ATTEMPTS_WHILE_DOWN: u32 = 8;
/// The delay of a slow request.
const DELAY: Duration = Duration::from_secs(3);

impl State {
    /// Passes a request to the explorer, if there is one, before the world's faults apply to it.
    pub(crate) fn explored_registry_request(&mut self, request: &SchemaRegistryRequest, from_service: bool) {
        let Some((api, subject)) = self.explorer.as_ref().and_then(|_| classify(request)) else { return };
        let Some(mut explorer) = self.explorer.take() else { return };
        explorer.requests += 1;
        let stream = Point::new(api, &request.user, 0).in_subject(subject);
        let number = explorer.registry_requests.entry(stream).or_default();
        *number += 1;
        let point = Point::new(api, &request.user, *number).in_subject(subject);
        let mut sighting =
            Sighting { at_ms: super::real_time_ms(), ..Sighting::new(point, explorer.requests) };
        let mut dirs = explorer.plans.values().filter_map(|progress| progress.dir.as_ref());
        sighting.traits.from_service = from_service || dirs.any(|dir| dir.has_service_on_main_listener);
        sighting.traits.follows_read = explorer.clients.has_reader(self, "");
        let targets = [Target { sighting, group: Default::default() }];
        for progress in explorer.plans.values_mut() {
            progress.tracker.mention(&request.user, &[]);
            progress.advance(&targets, |action, _| self.inject(fault(action, request)?).map(|_| None));
        }
        self.explorer = Some(explorer);
    }
}

/// Returns the kind and the subject of a request that serializers depend on.
fn classify(request: &SchemaRegistryRequest) -> Option<(Api, &str)> {
    let path = request.path.as_str();
    if path.starts_with("/schemas/ids/") || path.starts_with("/schemas/guids/") {
        return Some((Api::FetchSchema, ""));
    }
    let rest = path.strip_prefix("/subjects/")?;
    match request.method.as_str() {
        "POST" => Some(
            rest.strip_suffix("/versions")
                .map_or((Api::LookUpSchema, rest), |subject| (Api::RegisterSchema, subject)),
        ),
        "GET" => rest.rsplit_once("/versions/").map(|(subject, _)| (Api::LookUpSchema, subject)),
        _ => None,
    }
}

/// Returns the fault that applies an action to this request and, for an outage, to its retries.
fn fault(action: Action, request: &SchemaRegistryRequest) -> Result<Fault, FaultError> {
    let (count, action) = match action {
        Action::RegistryDown => (ATTEMPTS_WHILE_DOWN, SchemaRegistryAction::Down),
        Action::RegistryError => (1, SchemaRegistryAction::Status(503)),
        Action::RegistryRateLimit => (1, SchemaRegistryAction::Status(429)),
        Action::RegistrySlow => (1, SchemaRegistryAction::Delay(DELAY)),
        Action::Delay { millis } => (1, SchemaRegistryAction::Delay(Duration::from_millis(millis.into()))),
        _ => return Err(FaultError::Invalid(format!("{} does not apply to this request", action.name()))),
    };
    let on = SchemaRegistryMatch {
        method: Some(request.method.clone()),
        path: Some(request.path.clone()),
        user: Some(request.user.clone()),
        skip: 0,
        count: Some(count),
    };
    Ok(Fault::SchemaRegistry(on.then(action)))
}
