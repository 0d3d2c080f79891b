//! Cluster startup that Ctrl-C can interrupt.

use std::time::Duration;

use klamm_server::{Server, ServerSettings, StartError, block_on};
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::end::End;
use super::mistake_of;

/// Time allowed for an interrupted startup to close its files cleanly. After that the process
/// exits, and the next startup recovers the logs.
const PATIENCE: Duration = Duration::from_secs(1);

/// Starts the cluster. Returns `None` if a signal arrives first. Startup runs on its own thread
/// because parts of it block, such as recovering a large log.
pub(super) fn start(
    runtime: &Runtime,
    settings: ServerSettings,
    end: &mut End,
) -> anyhow::Result<Option<Server>> {
    let controllers =
        settings.controller_port..=settings.controller_port.saturating_add(settings.controllers);
    let (tell, mut started) = oneshot::channel();
    let (go_on, given_up) = oneshot::channel::<()>();
    let starting = std::thread::Builder::new().name("klamm start".to_owned()).spawn(move || {
        let result = block_on(async {
            tokio::select! {
                biased;
                result = Server::start_async(settings) => Some(result),
                _ = given_up => None,
            }
        });
        // The receiver is gone if a signal arrived first.
        let _ = tell.send(result);
    })?;
    let result = runtime.block_on(async {
        tokio::select! {
            biased;
            result = &mut started => Some(result),
            () = end.come() => None,
        }
    });
    match result {
        Some(Ok(Some(result))) => result.map(Some).map_err(|error| {
            let is_controllers =
                matches!(&error, StartError::Bind { address, .. } if controllers.contains(&address.port()));
            mistake_of(if is_controllers { "--controller-port" } else { "--port" }, error)
        }),
        Some(_) => match starting.join() {
            Err(panic) => std::panic::resume_unwind(panic),
            Ok(()) => Ok(None),
        },
        None => {
            drop(go_on);
            // If the cluster became ready in the meantime, dropping it stops it.
            let _ = runtime.block_on(async { timeout(PATIENCE, started).await });
            Ok(None)
        }
    }
}
