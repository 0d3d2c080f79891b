//! Requests that were rejected for good, with the reasons that the nodes have given.

use klamm_common::{Rejection, is_internal_topic};
use klamm_history::{Moment, Sent, is_membership_error};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::api::{Api, api_of};
use klamm_wire::messages::ResponseKind;
use klamm_wire::request_groups::any_group_matches;
use klamm_wire::request_topics::any_topic_matches;
use klamm_wire::request_transactions::any_transactional_id_matches;
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};
use klamm_world::World;

use super::reads::FETCH_TIME;
use super::{Case, Diagnosis, Rank, between, note};
use crate::cause::Cause;
use crate::explain::describe_rejection;
use crate::finding::{Finding, FindingKind};
use crate::observer::{Model, topic_name};
use crate::text::printable;

/// The number of rejections from which a retriable error is more than a step of a normal startup.
const PERSISTENT: usize = 3;
/// The nonexistent topic with which `klamm doctor` checks its permissions.
const DOCTOR_PROBE: &str = "klamm-doctor-authorization-probe";

/// What a request is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Resource {
    Group(StrBytes),
    TransactionalId(StrBytes),
    /// A topic, or one of its partitions.
    Topic(StrBytes, Option<i32>),
}

/// The rejections of a client's requests for the same resources, with one error code.
#[derive(Debug)]
struct Streak {
    latest: Rejection,
    resources: SortedSet<Resource>,
    first: Moment,
    last: Moment,
    count: usize,
    /// Whether a later request for one of the resources did not get the error.
    has_ended: bool,
}

/// The streaks by `client.id` and API key.
#[derive(Debug, Default)]
pub(crate) struct Rejections(SortedMap<(StrBytes, ApiKey), Vec<Streak>>);

fn resources_of(world: &World, request: &Request) -> SortedSet<Resource> {
    let mut resources = SortedSet::new();
    // The visitors continue until a closure returns `true`.
    any_group_matches(request, &mut |id| {
        resources.extend((!id.is_empty()).then(|| Resource::Group(id.clone())));
        false
    });
    any_transactional_id_matches(request, &mut |id| {
        resources.extend((!id.is_empty()).then(|| Resource::TransactionalId(id.clone())));
        false
    });
    any_topic_matches(request, &mut |topic, index| {
        let name = topic_name(world, topic);
        resources.extend((!name.is_empty()).then_some(Resource::Topic(name, index)));
        false
    });
    resources
}

/// Returns the topics that have an error in a Metadata response. Clients request them together with
/// their other topics.
fn failed_topics(response: Option<&Response>, error: ErrorCode) -> Option<SortedSet<Resource>> {
    let Response::Other(response) = response? else { return None };
    let ResponseKind::Metadata(response) = &**response else { return None };
    let failed = response.topics.iter().filter(|topic| topic.error_code == error.code());
    Some(failed.filter_map(|topic| Some(Resource::Topic(topic.name.clone()?.0, None))).collect())
}

/// Returns whether healthy clients get an error, or it has findings of its own.
pub(super) const fn is_routine(api: ApiKey, error: ErrorCode) -> bool {
    matches!(api, ApiKey::ApiVersions | ApiKey::GetTelemetrySubscriptions)
        || is_membership_error(error)
        || matches!(
            error,
            ErrorCode::MemberIdRequired
                | ErrorCode::FetchSessionIdNotFound
                | ErrorCode::InvalidFetchSessionEpoch
                | ErrorCode::GroupIdNotFound
                | ErrorCode::TopicAlreadyExists
                | ErrorCode::OperationNotAttempted
                | ErrorCode::DuplicateSequenceNumber
                | ErrorCode::ProducerFenced
                | ErrorCode::InvalidProducerEpoch
        )
}

impl Rejections {
    pub(crate) fn on_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        let key = (sent.client.clone(), api_of(&sent.request).key);
        // The fault itself is listed, and klamm's own API returns its errors to the test.
        let is_reported = sent.fault.is_some() || model.external_host(sent.connection).is_none();
        if is_reported || (sent.rejections.is_empty() && !self.0.contains_key(&key)) {
            return;
        }
        let (api, now, requested) = (key.1, model.now(), resources_of(world, &sent.request));
        let streaks = self.0.entry(key).or_default();
        for streak in streaks.iter_mut().filter(|_| response.is_some()) {
            let is_related =
                streak.resources.is_empty() || streak.resources.iter().any(|it| requested.contains(it));
            streak.has_ended |= is_related && sent.rejections.iter().all(|it| it.code != streak.latest.code);
        }
        // A producer can continue with other records.
        streaks.retain(|streak| !streak.has_ended || api == ApiKey::Produce);

        let mut codes = SortedSet::new();
        for rejection in sent.rejections.iter().filter(|it| !is_routine(api, it.code)) {
            if !codes.insert(rejection.code.code()) {
                continue;
            }
            let resources = failed_topics(response, rejection.code).unwrap_or_else(|| requested.clone());
            let is_same =
                |streak: &mut Streak| streak.latest.code == rejection.code && streak.resources == resources;
            let earlier = streaks.extract_if(.., is_same).find(|streak| !streak.has_ended);
            let (first, count) = earlier.map_or((now, 1), |streak| (streak.first, streak.count + 1));
            streaks.push(Streak {
                latest: rejection.clone(),
                resources,
                first,
                last: now,
                count,
                has_ended: false,
            });
        }
    }
}

impl Case<'_> {
    /// Returns a diagnosis for each client and error code.
    pub(super) fn rejection_diagnoses(&self, world: &World, findings: &[Finding]) -> Vec<Diagnosis> {
        let (mut diagnoses, mut reported) = (Vec::new(), SortedSet::new());
        let mut by_client: SortedMap<Option<&str>, Vec<&Finding>> = SortedMap::new();
        for finding in findings {
            by_client.entry(finding.client.as_deref()).or_default().push(finding);
        }
        for ((client, api), streaks) in &self.rejections.0 {
            let own = by_client.get(&Some(client.as_str())).map_or(&[][..], Vec::as_slice);
            for streak in streaks.iter().filter(|streak| self.is_in_test(streak.last)) {
                let error = streak.latest.code;
                let is_unwritten = |finding: &&Finding| finding.unwritten_because(error);
                let has_lost_record = *api == ApiKey::Produce && own.iter().any(is_unwritten);
                if (has_lost_record || self.is_final(*api, streak)) && reported.insert((client, error.code()))
                {
                    diagnoses.push((Rank::Rejected, rejection(world, client, *api, streak)));
                }
            }
        }
        diagnoses
    }

    /// Returns `true` unless a client has recovered from an error, or may be about to.
    fn is_final(&self, api: ApiKey, streak: &Streak) -> bool {
        let is_retriable = streak.latest.code.is_retriable();
        if api != ApiKey::Metadata || !is_retriable {
            let is_probe = streak.resources.contains(&Resource::Topic(DOCTOR_PROBE.into(), None));
            // A client can do nothing without its coordinator, and backs off for long.
            let lacks_coordinator =
                api == ApiKey::FindCoordinator && between(streak.first, self.model.now()) >= FETCH_TIME;
            return !streak.has_ended
                && !is_probe
                && (!is_retriable || lacks_coordinator || streak.count >= PERSISTENT);
        }
        // The rejection of the FindCoordinator request explains a missing internal topic.
        let is_missing = |resource: &Resource| {
            matches!(resource, Resource::Topic(topic, _) if &**topic != DOCTOR_PROBE
                && !is_internal_topic(topic)
                && !self.model.logs.has_existed_since(topic, self.model.test_start))
        };
        // Applications also look for optional topics.
        streak.resources.iter().any(is_missing) && (streak.count >= PERSISTENT || !self.has_deliveries())
    }
}

fn rejection(world: &World, client: &StrBytes, api: ApiKey, streak: &Streak) -> Finding {
    let kind = match api {
        ApiKey::SaslHandshake | ApiKey::SaslAuthenticate => FindingKind::AuthenticationFailed,
        _ => FindingKind::RequestRejected,
    };
    let mut finding =
        note(kind, streak.first, "", &describe_rejection(world, &streak.latest), None).with_client(client);
    // The reason names the one of several topics or partitions that it is about.
    let is_only_one = streak.resources.len() == 1;
    let subject = match streak.resources.first() {
        Some(Resource::Group(id)) => format!(" for group {}", finding.group.insert(id.to_string())),
        Some(Resource::TransactionalId(id)) => {
            format!(" for transactional id {}", finding.transactional_id.insert(id.to_string()))
        }
        Some(Resource::Topic(topic, index)) if is_only_one => {
            (finding.topic, finding.partition) = (Some(topic.to_string()), *index);
            index.map_or_else(|| format!(" for topic {topic}"), |index| format!(" for {topic}-{index}"))
        }
        _ => String::new(),
    };
    let times = if streak.count == 1 { String::new() } else { format!(" {} times", streak.count) };
    let (api, error) = (Api::of(api).name, streak.latest.code);
    finding.message =
        printable(&format!("the {api} request of {client}{subject} failed{times} with {}", error.name()));
    finding.cause_detail =
        Some(Cause::RequestFailed { api: api.to_owned(), error: Some(error.name().to_owned()) });
    finding.with_count(streak.count)
}
