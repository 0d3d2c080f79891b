//! The cluster's part of a fault exploration: it names each client request, and injects the faults
//! of a plan at their points.
//!
//! The faults are ordinary inputs, so a recording replays without the explorer.

mod enlarge;
mod inject;
pub(crate) mod lasting;
mod missing_topic;
mod run_dir;
#[cfg(feature = "schema-registry")]
mod schema_registry;
mod service;
mod sightings;

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crate::plan::run_dir::DEFAULT_FAULT_DURATION;
use crate::plan::{Action, Api, Entry, Journal, Plan, Sighting, Step, Tracker};
use klamm_common::{ConnectionId, NodeId, Timestamp};
use klamm_history::session_timeout;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Request;
use klamm_world::{ClientRequest, Command, FaultError};

pub(crate) use self::enlarge::Enlargement;
use self::lasting::Lasting;
use self::missing_topic::MissingTopic;
pub(crate) use self::run_dir::RunDir;
use self::service::Services;
use self::sightings::{Clients, Target};
use crate::config::settings::StartError;
use crate::driver::{Driver, State};
use crate::topics;

/// The time by which a suspension exceeds the session timeout.
const PAST_SESSION: Duration = Duration::from_secs(3);
/// The time after which the broker of a failover restarts without a further request. A client that
/// knows only this broker cannot send one.
const MAX_DOWNTIME: Duration = Duration::from_secs(1);

/// The source of a plan. The plans are independent, so a test that replays a fault can be explored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// A regression test that replays a fault.
    Replay,
    /// A test framework that explores a test.
    Framework,
    /// The directory of an explored run.
    Command,
}

/// The progress through one plan.
#[derive(Debug)]
pub(crate) struct Progress {
    pub(crate) tracker: Tracker,
    pub(crate) journal: Journal,
    /// The connection to `klamm explore`, if the plan is from there.
    dir: Option<RunDir>,
}

impl Progress {
    pub(crate) fn new(plan: Plan) -> Self {
        Self { tracker: Tracker::new(plan, false), journal: Journal::default(), dir: None }
    }

    /// Logs a request's points, and injects the step that is due at one of them. Returns the broker
    /// that this crashes.
    fn advance(
        &mut self,
        targets: &[Target],
        mut inject: impl FnMut(Action, &Target) -> Result<Option<NodeId>, FaultError>,
    ) -> Option<NodeId> {
        for target in targets {
            let mut sighting = target.sighting.clone();
            self.tracker.number(&mut sighting.point);
            if let Some(entry) = self.tracker.observe(&sighting) {
                self.log(entry);
            }
            let due = self.tracker.due(&sighting).filter(|_| !self.journal.has_active_fault());
            let Some(action) = due else { continue };
            match inject(action, target) {
                Ok(crashed) => {
                    let entry = self.tracker.fired(action, &sighting);
                    self.log(entry);
                    return crashed;
                }
                Err(error) => self.log(Entry::Rejected(error.to_string())),
            }
        }
        None
    }

    /// Returns the time for which a lasting fault is to last.
    fn duration(&self, action: Action, api: Api) -> Duration {
        let default = (DEFAULT_FAULT_DURATION, Duration::ZERO);
        let (duration, startup) = self.dir.as_ref().map_or(default, |dir| (dir.fault_duration, dir.startup));
        let duration = action.duration(duration);
        match action.base() {
            Action::Suspend => duration.max(self.journal.session_timeout + PAST_SESSION),
            _ if action == Action::SecondInstance || api == Api::Start => duration + startup,
            _ => duration,
        }
    }

    /// Notes the session timeout of a consumer that joins a group.
    fn note_session(&mut self, request: &Request) {
        let Some(timeout) = session_timeout(request) else { return };
        if timeout > self.journal.session_timeout {
            self.log(Entry::Session(millis(timeout)));
        }
    }

    fn log(&mut self, entry: Entry) {
        if let Some(dir) = &mut self.dir {
            dir.append(&entry);
        }
        self.journal.push(entry);
    }
}

/// The state of an explored cluster.
#[derive(Debug, Default)]
pub(crate) struct Explorer {
    pub(crate) plans: SortedMap<Source, Progress>,
    clients: Clients,
    services: Services,
    /// The number of requests so far.
    requests: u64,
    last_request_at: Timestamp,
    /// The number of requests to the Schema Registry so far, for each user, kind and subject.
    #[cfg(feature = "schema-registry")]
    registry_requests: SortedMap<crate::plan::Point, i64>,
    /// The brokers that a failover takes down, until they are started again.
    crashed: Vec<NodeId>,
    /// The end of an [`Action::Delay`], and the connections that already wait for it.
    delay: Option<(Timestamp, SortedSet<ConnectionId>)>,
    /// The topic that a fault has deleted or is about to, and that must not be created on demand.
    missing_topic: Option<MissingTopic>,
    /// Whether a client has connected to a listener with SASL.
    uses_sasl: bool,
    /// The time at which the cluster became ready.
    ready_at: Option<Instant>,
}

/// Returns the real time in milliseconds since the Unix epoch, which test runners also report.
fn real_time_ms() -> u64 {
    millis(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Injects the fault that a run's plan has for the start of the service, if it has one. Call this
/// once the cluster is ready.
pub(crate) async fn before_service(driver: &Arc<Driver>, deadline: Duration) -> Result<(), StartError> {
    let missing_topic = driver.with("explore", |state| {
        let mut explorer = state.explorer.take()?;
        explorer.ready_at = Some(Instant::now());
        explorer.fire_at_start(state);
        Some(state.explorer.insert(explorer).missing_topic.as_ref()?.name.clone())
    });
    let Some(topic) = missing_topic else { return Ok(()) };
    let Err(error) = topics::delete(driver, &topic, deadline).await else { return Ok(()) };
    let error = StartError::Setup(error);
    let is_reported = driver
        .inspect("explore", |state| state.explored_dir().is_some_and(|dir| dir.report_inapplicable(&error)));
    if is_reported { Ok(()) } else { Err(error) }
}

/// Starts a lasting fault, and passes it to the task that ends it. Returns the topic that it
/// deletes.
fn begin(
    state: &mut State,
    source: Source,
    (action, duration): (Action, Duration),
    sighting: &Sighting,
) -> Result<Option<MissingTopic>, FaultError> {
    let name = &sighting.point.topic.text;
    let deletes = matches!(action.base(), Action::LateTopic | Action::RecreateTopic);
    let topic = topics::describe(&state.world, name).filter(|_| deletes);
    if deletes && topic.is_none() {
        return Err(FaultError::Invalid(format!("the topic {name} does not exist; create it with --topic")));
    }
    let fault = inject::begin(state, action.base(), sighting)?;
    let deleted = topic.as_ref().map(|topic| MissingTopic::new(topic.spec.name.clone()));
    let step = Step { action, point: sighting.point.clone() };
    // The task is gone only if the cluster has stopped.
    if let Some(task) = &state.lasting_faults {
        let _ = task.send(Lasting { source, step, duration, fault, topic });
    }
    Ok(deleted)
}

impl Explorer {
    /// Creates the explorer for a run of `klamm explore`.
    pub(crate) fn for_run(dir: RunDir) -> Box<Self> {
        let tracker = Tracker::new(dir.plan.clone(), dir.has_service());
        let progress = Progress { tracker, journal: Journal::default(), dir: Some(dir) };
        Box::new(Self { plans: SortedMap::from([(Source::Command, progress)]), ..Self::default() })
    }

    fn fire_at_start(&mut self, state: &mut State) {
        let Some(progress) = self.plans.get_mut(&Source::Command) else { return };
        let first = progress.tracker.next().cloned();
        let is_due = |step: &Step| step.point.api == Api::Start && step.action != Action::Scenario;
        let Some(Step { action, point }) = first.filter(is_due) else { return };
        let sighting = Sighting { at_ms: real_time_ms(), ..Sighting::new(point, 0) };
        if action == Action::AbortedRecord {
            // `klamm explore` writes it, like the other records.
            let entry = progress.tracker.fired(action, &sighting);
            return progress.log(entry);
        }
        let entry =
            match begin(state, Source::Command, (action, progress.duration(action, Api::Start)), &sighting) {
                Ok(deleted) => {
                    self.missing_topic = deleted;
                    progress.tracker.fired(action, &sighting)
                }
                Err(error) => Entry::Rejected(error.to_string()),
            };
        progress.log(entry);
    }

    fn before_request(&mut self, state: &mut State, request: &mut ClientRequest) {
        self.requests += 1;
        self.last_request_at = state.clock.now();
        self.restart_brokers(state);
        if let Some(progress) = self.plans.get_mut(&Source::Command)
            && let Some(enlargement) = progress.dir.as_ref().and_then(|dir| dir.enlargement)
            && enlargement.adapt(&state.world, &mut request.request)
            && !progress.journal.is_enlarged
        {
            progress.log(Entry::Enlarged);
        }
        if let Some(missing) = &mut self.missing_topic {
            missing.prevent_creation(state, request);
        }
        let service = self.services.name_of(request.connection);
        let mut targets = self.clients.targets(state, request, self.requests, service);
        targets.iter_mut().for_each(|target| target.sighting.traits.uses_sasl = self.uses_sasl);
        let topics = sightings::mentioned_topics(&request.request);
        for (source, progress) in &mut self.plans {
            progress.tracker.mention(request.client_id.as_deref().unwrap_or_default(), &topics);
            progress.note_session(&request.request);
            let duration = progress.tracker.next().map(|step| progress.duration(step.action, step.point.api));
            let inject = |action: Action, target: &Target| match action {
                Action::Delay { millis } => {
                    self.delay =
                        Some((state.current_time() + Duration::from_millis(millis.into()), SortedSet::new()));
                    Ok(None)
                }
                _ if action.is_lasting() => {
                    let fault = (action, duration.unwrap_or_default());
                    self.missing_topic = begin(state, *source, fault, &target.sighting)?;
                    Ok(None)
                }
                _ => inject::inject(state, action, target, request),
            };
            self.crashed.extend(progress.advance(&targets, inject));
        }
        if let Some((end, waiting)) = &mut self.delay
            && let now = state.current_time()
            && now < *end
            && waiting.insert(request.connection)
        {
            inject::delay(state, request, end.since(now));
        }
    }

    /// Logs the first step of the plan's scenario, or its end if it has begun.
    pub(crate) fn mark_scenario(&mut self) {
        let Some(progress) = self.plans.get_mut(&Source::Command) else { return };
        let entry = match progress.tracker.next().cloned() {
            Some(Step { action, point }) => {
                progress.tracker.fired(action, &Sighting { at_ms: real_time_ms(), ..Sighting::new(point, 0) })
            }
            None => progress.tracker.ended(real_time_ms()),
        };
        progress.log(entry);
    }

    /// Reports that a bug in klamm has stopped the cluster, so that the test is not blamed.
    pub(crate) fn died(&mut self, reason: &str) {
        for progress in self.plans.values_mut() {
            progress.log(Entry::Died(reason.to_owned()));
        }
    }

    /// Starts the brokers that have crashed, so that the cluster recovers as a supervised one does.
    fn restart_brokers(&mut self, state: &mut State) {
        let down: Vec<_> = self.crashed.extract_if(.., |broker| !state.world.is_up(*broker)).collect();
        for broker in down {
            state.command(Command::Start(broker));
        }
    }

    /// Returns whether [`State::explored_tick`] has brokers to restart.
    pub(crate) fn needs_ticks(&self) -> bool {
        !self.crashed.is_empty()
    }
}

impl State {
    fn explored_dir(&self) -> Option<&RunDir> {
        self.explorer.as_ref()?.plans.get(&Source::Command)?.dir.as_ref()
    }

    /// Passes a request from a socket to the explorer, if there is one, and then to the world.
    pub(crate) fn explored_request(&mut self, connection: ConnectionId, mut request: ClientRequest) {
        let Some(mut explorer) = self.explorer.take() else { return self.request(connection, request) };
        explorer.before_request(self, &mut request);
        self.explorer = Some(explorer);
        self.request(connection, request);
        self.flush_explored_recording();
    }

    /// Restarts the brokers that a failover has crashed, once no request has arrived for
    /// [`MAX_DOWNTIME`].
    pub(crate) fn explored_tick(&mut self) {
        let Some(mut explorer) = self.explorer.take() else { return };
        if self.clock.now() >= explorer.last_request_at + MAX_DOWNTIME {
            explorer.restart_brokers(self);
        }
        self.explorer = Some(explorer);
    }

    /// Flushes the recording of an explored cluster. Tests kill their clusters, so buffered inputs
    /// would be lost.
    pub(crate) fn flush_explored_recording(&mut self) {
        if let (Some(_), Some(recorder)) = (&self.explorer, &mut self.recorder) {
            recorder.flush();
        }
    }

    /// Reports a new connection to the explorer, if there is one.
    pub(crate) fn explored_connection(&mut self, connection: ConnectionId, listener: &str, uses_sasl: bool) {
        let Some(mut explorer) = self.explorer.take() else { return };
        explorer.uses_sasl |= uses_sasl;
        if let Some(progress) = explorer.plans.get_mut(&Source::Command)
            && let Some(process) = progress.dir.as_ref().and_then(|dir| dir.service_at(listener))
        {
            explorer.services.connect(self, connection, process);
            if progress.journal.startup.is_none() {
                progress.log(Entry::Connected(explorer.ready_at.map_or(0, |ready| millis(ready.elapsed()))));
            }
        }
        self.explorer = Some(explorer);
    }
}
