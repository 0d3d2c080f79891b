//! Spawns a server's background tasks, which it waits for during shutdown.

use std::pin::Pin;
use std::sync::Arc;

use klamm_common::NodeId;
use tokio::sync::{mpsc, watch};

use crate::driver::Driver;
use crate::net::connection::Limits;
use crate::net::listener::{self, ListenerState, Listening};

/// Spawns a task that the server waits for during shutdown.
pub(crate) fn spawn(
    driver: &Driver,
    alive: &mpsc::Sender<()>,
    task: impl Future<Output = ()> + Send + 'static,
) {
    let alive = alive.clone();
    // Boxed, because tokio's code for a task is compiled again for each type of future.
    let task: Pin<Box<dyn Future<Output = ()> + Send>> = Box::pin(async move {
        task.await;
        drop(alive);
    });
    driver.threads.main().spawn(task);
}

pub(crate) async fn unless_stopped(task: impl Future<Output = ()>, mut stop: watch::Receiver<bool>) {
    tokio::select! {
        () = task => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
}

/// Spawns a task for each listener. Returns each one's node, and whether it accepts connections.
pub(super) fn listen(
    driver: &Arc<Driver>,
    sockets: Vec<(NodeId, Listening, Limits)>,
    alive: &mpsc::Sender<()>,
) -> Vec<(NodeId, watch::Receiver<bool>)> {
    let mut is_listening = Vec::new();
    for (node, socket, limits) in sockets {
        let (listening, desired) = watch::channel(ListenerState::Open);
        // Start as `true`: the kernel already completes connections, so there is no need to wait
        // for the accept task.
        let (accepting, is_accepting) = watch::channel(true);
        driver.with("listen", |state| state.add_listener(node, listening));
        is_listening.push((node, is_accepting));
        let task = listener::run(driver.clone(), node, socket, desired, accepting, limits, alive.clone());
        spawn(driver, alive, task);
    }
    is_listening
}
