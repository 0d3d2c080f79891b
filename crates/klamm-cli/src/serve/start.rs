//! Cluster startup that Ctrl-C can interrupt.

use std::io::ErrorKind;
use std::time::Duration;

use klamm_common::Difference;
use klamm_common::config::BrokerConfig;
use klamm_server::{Server, ServerSettings, StartError, block_on};
use klamm_wire::KafkaVersion;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::compose::ContainerConfig;
use super::start_error_for;
use crate::errors::UsageError;
use klamm_explore::supervisor::ShutdownSignal;

/// Time allowed for an interrupted startup to close its files cleanly. After that the process
/// exits, and the next startup recovers the logs.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

/// Like [`start`], and emulates the Kafka release in the compose file's image unless the options
/// select one. If that release rejects the settings or the data, the newest one is used, provided
/// that the user accepts it or that klamm does not have the image's release anyway.
pub(super) fn start_with_image_version(
    runtime: &Runtime,
    settings: &mut ServerSettings,
    containers: Option<&ContainerConfig>,
    shutdown: &mut ShutdownSignal,
) -> anyhow::Result<Option<Server>> {
    let version =
        containers.and_then(ContainerConfig::kafka_version).filter(|_| settings.kafka_version.is_none());
    if let Some(version) = version {
        settings.kafka_version = Some(version.to_string());
    }
    let mut started = start(runtime, settings.clone(), shutdown)?;
    if let (Some(Err(error)), Some(version)) = (&started, version)
        && is_due_to_release(error, version, settings)
    {
        let change =
            format!("the newest Kafka release instead of the image's, {version}, which fails: {error}");
        if !containers.is_some_and(ContainerConfig::has_unsupported_release) {
            let message = format!("klamm would emulate {change}");
            let difference = Difference { name: "kafka-version".to_owned(), message };
            settings.accepted.check(&[difference]).map_err(UsageError)?;
        }
        tracing::warn!("emulating {change}");
        settings.kafka_version = None;
        started = start(runtime, settings.clone(), shutdown)?;
    }
    started.transpose().map_err(|error| explain(error, settings, containers))
}

/// Returns whether `release` has rejected data or settings that the newest release supports.
fn is_due_to_release(error: &StartError, release: KafkaVersion, settings: &ServerSettings) -> bool {
    let is_valid = |release| BrokerConfig::for_release(release, settings.config.clone()).is_ok();
    match error {
        StartError::DataDir { source, .. } => source.kind() == ErrorKind::Unsupported,
        StartError::Settings(_) | StartError::Node { .. } => {
            !is_valid(release) && is_valid(KafkaVersion::NEWEST)
        }
        _ => false,
    }
}

/// Converts an error to one that names the option or the service to change.
fn explain(
    error: StartError,
    settings: &ServerSettings,
    containers: Option<&ContainerConfig>,
) -> anyhow::Error {
    if let Some(explained) = containers.and_then(|containers| containers.explain(&error)) {
        return explained.into();
    }
    let controllers =
        settings.controller_port..=settings.controller_port.saturating_add(settings.controllers);
    let registry_port = settings.schema_registry.as_ref().map(|registry| registry.port);
    let option = match &error {
        StartError::Bind { address, .. } if registry_port == Some(address.port()) => "--schema-registry",
        StartError::Bind { address, .. } if controllers.contains(&address.port()) => "--controller-port",
        _ => "--port",
    };
    start_error_for(option, error)
}

/// Starts the cluster. Returns `None` if a signal arrives first. Startup runs on its own thread
/// because parts of it block, such as recovering a large log.
fn start(
    runtime: &Runtime,
    settings: ServerSettings,
    shutdown: &mut ShutdownSignal,
) -> std::io::Result<Option<Result<Server, StartError>>> {
    let (sender, mut started) = oneshot::channel();
    let (cancel, cancelled) = oneshot::channel::<()>();
    let starting = std::thread::Builder::new().name("klamm start".to_owned()).spawn(move || {
        let result = block_on(async {
            tokio::select! {
                biased;
                result = Server::start_async(settings) => Some(result),
                _ = cancelled => None,
            }
        });
        // The receiver is gone if a signal arrived first.
        let _ = sender.send(result);
    })?;
    let result = runtime.block_on(async {
        tokio::select! {
            biased;
            result = &mut started => Some(result),
            () = shutdown.recv() => None,
        }
    });
    match result {
        Some(Ok(Some(result))) => Ok(Some(result)),
        Some(_) => match starting.join() {
            Err(panic) => std::panic::resume_unwind(panic),
            Ok(()) => Ok(None),
        },
        None => {
            drop(cancel);
            // If the cluster became ready in the meantime, dropping it stops it.
            let _ = runtime.block_on(async { timeout(CANCEL_TIMEOUT, started).await });
            Ok(None)
        }
    }
}
