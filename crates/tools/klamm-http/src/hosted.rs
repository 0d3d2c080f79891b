//! The cluster behind the API, with its reset, recording and step session.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use hyper::StatusCode;
use klamm_common::EventId;
use klamm_diagnosis::report::ActionLog;
use klamm_scenario::{ApplicationScenario, Session};
use klamm_scenario_live::AttachedBackend;
use klamm_server::{Server, ServerSettings, block_on};
use klamm_world::Command;
use parking_lot::{Mutex, RwLock};

use crate::actions;
use crate::error::ApiError;
use crate::instance::Instance;
use crate::request::ApiRequest;
use crate::route::{Reply, Route};
use crate::routes::{Proxied, SessionResult};
use crate::turns::Turns;

/// How long shutdown waits for a reset that is in progress.
const RESET_WAIT: Duration = Duration::from_secs(1);
/// How long the last check of the faults waits for steps that are still running.
const STEPS_WAIT: Duration = Duration::from_secs(5);

/// The cluster that the API controls.
pub(crate) enum ApiBackend {
    /// A klamm cluster in this process.
    Hosted(Box<HostedCluster>),
    /// An external cluster behind a proxy.
    Proxied(Box<Proxied>),
}

impl ApiBackend {
    /// Runs a route's handler.
    pub(crate) fn run(&self, route: &Route, request: &ApiRequest) -> Result<Reply, ApiError> {
        match self {
            Self::Hosted(hosted) => hosted.run(route, request),
            Self::Proxied(proxied) => proxied.run(route, request),
        }
    }

    /// Returns `true` for a klamm cluster in this process.
    pub(crate) const fn is_hosted(&self) -> bool {
        matches!(self, Self::Hosted(_))
    }

    /// Stops the cluster, unless it is external.
    pub(crate) fn stop(&self) {
        if let Self::Hosted(hosted) = self {
            hosted.stop();
        }
    }
}

/// A klamm cluster in this process, which the API can reset.
pub(crate) struct HostedCluster {
    /// The startup settings, which a reset uses again.
    settings: ServerSettings,
    /// The scenario whose header describes the cluster.
    pub(crate) scenario: Option<Arc<ApplicationScenario>>,
    instance: RwLock<Arc<Instance>>,
    /// Held while the cluster is being replaced.
    reset_lock: Mutex<()>,
    recording: Mutex<Option<Recording>>,
    pub(crate) turns: Turns,
}

/// A recording of the cluster's run. Its file is unlinked, so that nothing is left behind even if
/// klamm is killed.
struct Recording {
    file: Arc<File>,
    /// Whether the recording has ended and is completely written.
    ended: bool,
}

impl HostedCluster {
    pub(crate) fn new(
        server: Arc<Server>,
        settings: ServerSettings,
        scenario: Option<Arc<ApplicationScenario>>,
    ) -> Self {
        Self {
            scenario,
            settings: settings.with_ports_of(&server),
            instance: RwLock::new(Instance::new(server)),
            reset_lock: Mutex::default(),
            recording: Mutex::default(),
            turns: Turns::default(),
        }
    }

    /// Runs a route's handler, and logs the request if a report may need it.
    fn run(&self, route: &Route, request: &ApiRequest) -> Result<Reply, ApiError> {
        let action = self.settings.keep_recording.then(|| actions::describe(route, request)).flatten();
        let Some(action) = action else { return (route.run)(self, request) };
        let instance = self.instance.read().clone();
        let start = actions::position(&instance.server);
        let reply = (route.run)(self, request);
        if let Some((start, end)) = start.zip(actions::position(&instance.server)) {
            let (mut log, source) = (instance.actions.lock(), request.source.clone());
            match action {
                actions::Action::Steps(steps) => log.push(&steps, source, start, end),
                actions::Action::Request { label, description } => {
                    log.push_labeled(&label, &description, source, start, end);
                }
            }
        }
        reply
    }

    /// Returns what tests have done to the current server.
    pub(crate) fn actions(&self) -> ActionLog {
        self.instance.read().actions.lock().clone()
    }

    /// Returns the current instance, even if it is no longer running.
    pub(crate) fn instance(&self) -> Arc<Instance> {
        self.instance.read().clone()
    }

    /// Returns `true` if each instance starts a recording in memory.
    pub(crate) const fn keeps_recording(&self) -> bool {
        self.settings.keep_recording
    }

    /// Returns the current server, even if it is no longer running.
    pub(crate) fn server(&self) -> Arc<Server> {
        self.instance.read().server.clone()
    }

    /// Returns the current server, or an error if it is no longer running.
    pub(crate) fn running_server(&self) -> Result<Arc<Server>, ApiError> {
        self.running_instance().map(|instance| instance.server.clone())
    }

    /// Like [`HostedCluster::running_server`], and returns its instance.
    pub(crate) fn running_instance(&self) -> Result<Arc<Instance>, ApiError> {
        let instance = self.instance.read().clone();
        if instance.server.stop_reason().is_none() {
            return Ok(instance);
        }
        // A reset may be in progress. Wait for it and check again.
        drop(self.reset_lock.lock());
        let instance = self.instance.read().clone();
        instance.server.stop_reason().map_or(Ok(instance), |reason| Err(cluster_dead_error(&reason)))
    }

    /// Runs steps in the shared session, one request at a time.
    pub(crate) fn run_steps<T>(
        &self,
        request: &ApiRequest,
        run: impl FnOnce(&mut Session<AttachedBackend>) -> T,
    ) -> Result<T, ApiError> {
        let instance = self.running_instance()?;
        let result = instance.session().queue.run(&request.cancelled, || request.is_disconnected(), run);
        match (result, instance.server.stop_reason()) {
            (Some(result), None) => Ok(result),
            (_, Some(reason)) => Err(cluster_dead_error(&reason)),
            (None, None) => {
                Err(ApiError::invalid("the steps were cancelled because the client disconnected"))
            }
        }
    }

    /// Describes the faults of the current session that had to fire and did not.
    pub(crate) fn unfired_faults_message(&self) -> Option<String> {
        let (instance, start) = (self.instance(), Instant::now());
        let has_timed_out = || start.elapsed() > STEPS_WAIT;
        match instance.session().queue.run(&Arc::default(), has_timed_out, |session| session.unfired()) {
            Some(unfired) => SessionResult::with_replayed_faults(unfired, &instance.server).message,
            // The call that found the cluster stopped has reported that.
            None if instance.server.stop_reason().is_some() => None,
            None => Some("the faults cannot be checked, because a step is still running".to_owned()),
        }
    }

    /// Starts the next test's findings and report here.
    pub(crate) fn start_session(&self) {
        let instance = self.instance.read().clone();
        instance.session().start.store(instance.server.mark_test_boundary().0, Ordering::Relaxed);
    }

    /// Returns the last trace event before the current session.
    pub(crate) fn session_start(&self) -> EventId {
        EventId(self.instance().session().start.load(Ordering::Relaxed))
    }

    /// Replaces the cluster with a new one that has the same settings and addresses. All topics,
    /// records and faults are discarded.
    pub(crate) fn reset(&self) -> Result<(), ApiError> {
        let _guard = self.reset_lock.lock();
        self.replace(None)
    }

    /// Resets the cluster and records the new one from its start.
    pub(crate) fn record(&self) -> Result<(), ApiError> {
        let failed = |error| {
            ApiError::conflict("RECORDING_FAILED", format!("failed to create the recording: {error}"))
        };
        let dir = tempfile::tempdir().map_err(failed)?;
        let path = dir.path().join("recording");
        let _guard = self.reset_lock.lock();
        self.replace(Some(&path))?;
        let file = Arc::new(File::open(&path).map_err(failed)?);
        *self.recording.lock() = Some(Recording { file, ended: false });
        Ok(())
    }

    /// Replaces the cluster. The caller must hold `reset_lock`.
    fn replace(&self, record: Option<&Path>) -> Result<(), ApiError> {
        if let Some(reason) = self.settings.reset_blocker() {
            let message =
                format!("this cluster cannot be reset: {reason}; start a new klamm serve process instead");
            return Err(ApiError::conflict("IMPOSSIBLE", message));
        }
        // The old instance keeps its ports reserved until the new one has bound them.
        let previous = self.instance.read().clone();
        previous.server.close();
        if let Some(recording) = &mut *self.recording.lock() {
            recording.ended = true;
        }
        let settings = ServerSettings { record: record.map(Path::to_owned), ..self.settings.clone() };
        let server = Server::start(settings).map_err(|error| {
            let message = format!("the cluster failed to restart: {error}; retry with POST /v1/reset");
            ApiError::conflict("IMPOSSIBLE", message)
        })?;
        let instance = Instance::new(Arc::new(server));
        for (test, _) in previous.tests.lock().iter() {
            instance.begin_test(*test);
        }
        *self.instance.write() = instance;
        Ok(())
    }

    /// Ends the recording and returns its size in bytes. The cluster keeps running.
    pub(crate) fn end_recording(&self) -> Result<u64, ApiError> {
        let mut recording = self.recording.lock();
        let recording = recording.as_mut().ok_or_else(no_recording_error)?;
        if !recording.ended {
            block_on(self.server().end_recording());
            recording.ended = true;
        }
        recording.len()
    }

    /// Returns the file and length of the recording, or an error if it has not ended.
    pub(crate) fn recording(&self) -> Result<(Arc<File>, u64), ApiError> {
        let recording = self.recording.lock();
        let recording = recording.as_ref().ok_or_else(no_recording_error)?;
        if !recording.ended {
            let message = "the recording is still in progress; end it with POST /v1/recording/end";
            return Err(ApiError::conflict("RECORDING_GOES_ON", message));
        }
        Ok((recording.file.clone(), recording.len()?))
    }

    /// Stops the cluster.
    pub(crate) fn stop(&self) {
        // A cluster that is being reset has no data directory, so it can end with the process.
        let Some(_guard) = self.reset_lock.try_lock_for(RESET_WAIT) else { return };
        let server = self.server();
        // Closing file-backed logs cleanly requires running nodes and a running clock.
        server.command(Command::HealAll);
        server.scale_clock(1.0);
        server.resume_clock();
        server.close();
    }
}

impl Recording {
    fn len(&self) -> Result<u64, ApiError> {
        let len = self.file.metadata().map(|file| file.len());
        len.map_err(|error| ApiError::conflict("RECORDING_FAILED", error.to_string()))
    }
}

fn no_recording_error() -> ApiError {
    let message = "there is no recording; POST /v1/recording resets the cluster and starts one";
    ApiError::not_found("RECORDING_NOT_FOUND", message)
}

pub(crate) fn cluster_dead_error(reason: &str) -> ApiError {
    let message = format!(
        "the cluster is no longer running: {reason}; POST /v1/reset starts a new one at the same addresses"
    );
    ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "CLUSTER_DEAD", message)
}
