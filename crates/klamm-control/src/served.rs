//! The cluster behind the API, with its reset, recording and step session.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hyper::StatusCode;
use klamm_scenario::Session;
use klamm_server::{Server, ServerSettings, block_on};
use klamm_theatre::Beside;
use klamm_world::Command;
use parking_lot::{Mutex, RwLock};

use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::route::{Reply, Route};
use crate::routes::Proxied;
use crate::stage::Stage;

/// How long shutdown waits for a reset that is in progress.
const PATIENCE: Duration = Duration::from_secs(1);

/// The cluster that the API controls.
pub(crate) enum Behind {
    /// A klamm cluster in this process.
    Served(Box<Served>),
    /// An external cluster behind a proxy.
    Proxied(Box<Proxied>),
}

impl Behind {
    /// Runs a route's handler.
    pub(crate) fn run(&self, route: &Route, ask: &Ask) -> Result<Reply, Refusal> {
        match self {
            Self::Served(served) => (route.run)(served, ask),
            Self::Proxied(proxied) => proxied.run(route, ask),
        }
    }

    /// Returns `true` for a klamm cluster in this process.
    pub(crate) const fn is_served(&self) -> bool {
        matches!(self, Self::Served(_))
    }

    /// Stops the cluster, unless it is external.
    pub(crate) fn stop(&self) {
        if let Self::Served(served) = self {
            served.stop();
        }
    }
}

/// A klamm cluster in this process, which the API can reset.
pub(crate) struct Served {
    /// The startup settings, which a reset uses again.
    settings: ServerSettings,
    stage: RwLock<Arc<Stage>>,
    /// Held while the cluster is being replaced.
    renewal: Mutex<()>,
    recording: Mutex<Option<Recording>>,
}

/// A recording of the cluster's run. Its file is unlinked, so that nothing is left behind even if
/// klamm is killed.
struct Recording {
    file: Arc<File>,
    /// Whether the recording has ended and is completely written.
    ended: bool,
}

impl Served {
    pub(crate) fn new(server: Arc<Server>, settings: ServerSettings) -> Self {
        Self {
            settings: settings.at_ports_of(&server),
            stage: RwLock::new(Stage::new(server)),
            renewal: Mutex::default(),
            recording: Mutex::default(),
        }
    }

    /// Returns the current server, even if it is no longer running.
    pub(crate) fn server(&self) -> Arc<Server> {
        self.stage.read().server.clone()
    }

    /// Returns the current server, or an error if it is no longer running.
    pub(crate) fn alive(&self) -> Result<Arc<Server>, Refusal> {
        self.living().map(|stage| stage.server.clone())
    }

    fn living(&self) -> Result<Arc<Stage>, Refusal> {
        let stage = self.stage.read().clone();
        if stage.server.death().is_none() {
            return Ok(stage);
        }
        // A reset may be in progress. Wait for it and check again.
        drop(self.renewal.lock());
        let stage = self.stage.read().clone();
        stage.server.death().map_or(Ok(stage), |why| Err(dead(&why)))
    }

    /// Runs steps in the shared session, one request at a time.
    pub(crate) fn steps<T>(
        &self,
        ask: &Ask,
        take: impl FnOnce(&mut Session<Beside>) -> T,
    ) -> Result<T, Refusal> {
        let stage = self.living()?;
        let taken = stage.turns.take(ask, take);
        match (taken, stage.server.death()) {
            (Some(taken), None) => Ok(taken),
            (_, Some(why)) => Err(dead(&why)),
            (None, None) => Err(Refusal::invalid("the steps were cancelled because the client disconnected")),
        }
    }

    /// Replaces the cluster with a new one that has the same settings and addresses. All topics,
    /// records and faults are discarded.
    pub(crate) fn renew(&self) -> Result<(), Refusal> {
        let _one = self.renewal.lock();
        self.replace(None)
    }

    /// Resets the cluster and records the new one from its start.
    pub(crate) fn record(&self) -> Result<(), Refusal> {
        let failed = |error| {
            Refusal::impossible("RECORDING_FAILED", format!("failed to create the recording: {error}"))
        };
        let folder = tempfile::tempdir().map_err(failed)?;
        let path = folder.path().join("recording");
        let _one = self.renewal.lock();
        self.replace(Some(&path))?;
        let file = Arc::new(File::open(&path).map_err(failed)?);
        *self.recording.lock() = Some(Recording { file, ended: false });
        Ok(())
    }

    /// Replaces the cluster. The caller must hold `reset_lock`.
    fn replace(&self, record: Option<&Path>) -> Result<(), Refusal> {
        if let Some(why) = once(&self.settings) {
            let message =
                format!("this cluster cannot be reset: {why}; start a new klamm serve process instead");
            return Err(Refusal::impossible("IMPOSSIBLE", message));
        }
        // The old instance keeps its ports reserved until the new one has bound them.
        let before = self.stage.read().clone();
        before.server.close();
        if let Some(recording) = &mut *self.recording.lock() {
            recording.ended = true;
        }
        let settings = ServerSettings { record: record.map(Path::to_owned), ..self.settings.clone() };
        let server = Server::start(settings).map_err(|error| {
            let message = format!("the cluster failed to restart: {error}; retry with POST /v1/reset");
            Refusal::impossible("IMPOSSIBLE", message)
        })?;
        *self.stage.write() = Stage::new(Arc::new(server));
        Ok(())
    }

    /// Ends the recording and returns its size in bytes. The cluster keeps running.
    pub(crate) fn end_recording(&self) -> Result<u64, Refusal> {
        let mut recording = self.recording.lock();
        let recording = recording.as_mut().ok_or_else(unrecorded)?;
        if !recording.ended {
            block_on(self.server().end_recording());
            recording.ended = true;
        }
        recording.len()
    }

    /// Returns the file and length of the recording, or an error if it has not ended.
    pub(crate) fn recording(&self) -> Result<(Arc<File>, u64), Refusal> {
        let recording = self.recording.lock();
        let recording = recording.as_ref().ok_or_else(unrecorded)?;
        if !recording.ended {
            let message = "the recording is still in progress; end it with POST /v1/recording/end";
            return Err(Refusal::impossible("RECORDING_GOES_ON", message));
        }
        Ok((recording.file.clone(), recording.len()?))
    }

    /// Stops the cluster.
    pub(crate) fn stop(&self) {
        // A cluster that is being reset has no data directory, so it can end with the process.
        let Some(_one) = self.renewal.try_lock_for(PATIENCE) else { return };
        let server = self.server();
        // Closing file-backed logs cleanly requires running nodes and a running clock.
        server.command(Command::HealAll);
        server.scale_clock(1.0);
        server.resume_clock();
        server.close();
    }
}

impl Recording {
    fn len(&self) -> Result<u64, Refusal> {
        let known = self.file.metadata().map(|file| file.len());
        known.map_err(|error| Refusal::impossible("RECORDING_FAILED", error.to_string()))
    }
}

fn unrecorded() -> Refusal {
    let message = "there is no recording; POST /v1/recording resets the cluster and starts one";
    Refusal::unknown("RECORDING_NOT_FOUND", message)
}

fn dead(why: &str) -> Refusal {
    let message = format!(
        "the cluster is no longer running: {why}; POST /v1/reset starts a new one at the same addresses"
    );
    Refusal::new(StatusCode::SERVICE_UNAVAILABLE, "CLUSTER_DEAD", message)
}

/// Returns the reason why a cluster with these settings cannot be reset, if there is one.
fn once(settings: &ServerSettings) -> Option<String> {
    let (files, record) = (&settings.data_dir, &settings.record);
    let files =
        files.as_ref().map(|path| format!("its logs are stored in the data directory {}", path.display()));
    let record = || Some(format!("its whole run is being recorded to {}", record.as_ref()?.display()));
    let listen = || settings.listen.then(|| "its whole trace is being written out".to_owned());
    files.or_else(record).or_else(listen)
}
