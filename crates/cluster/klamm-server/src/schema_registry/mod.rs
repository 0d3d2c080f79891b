//! Serves the Schema Registry: its HTTP listener, authentication, faults and storage.
//!
//! The registry has its own lock, so that parsing a schema does not block the brokers. It reports
//! each change to the world, which puts it in recordings.

mod authentication;
mod faults;
mod http;
mod journal;
mod register;
mod report;
mod start;

use std::fmt;
use std::io;
use std::sync::Arc;

use klamm_schema_registry::{Change, Registry, Request, Response};
use klamm_world::{Input, SchemaRegistryInput};
use parking_lot::Mutex;
use socket2::Socket;

use self::authentication::Authenticator;
use self::journal::Journal;
pub use self::report::report_schemas;
pub(crate) use self::start::BoundRegistry;
use crate::driver::Driver;

/// Confluent's error code for a failure of the registry's storage.
const STORE_ERROR: u32 = 50001;

/// The Schema Registry of a running cluster.
pub struct HostedRegistry {
    driver: Arc<Driver>,
    store: Mutex<Store>,
    /// `None` if any client may use the registry.
    authenticator: Option<Authenticator>,
    /// The host names by which clients may address it, in addition to the local ones.
    allowed_hosts: Vec<String>,
    url: String,
    port: u16,
    service_url: Option<String>,
    /// Keeps the port reserved for the server that replaces this one.
    _reservation: Option<Arc<Socket>>,
}

/// The registry's state, and the file that persists it.
#[derive(Default)]
struct Store {
    registry: Registry,
    /// `None` without a data directory.
    journal: Option<Journal>,
}

impl fmt::Debug for HostedRegistry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostedRegistry").field("url", &self.url).finish_non_exhaustive()
    }
}

impl HostedRegistry {
    /// Returns the `schema.registry.url` for clients.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the URL for the service of `klamm explore`, if there is one.
    pub fn service_url(&self) -> Option<&str> {
        self.service_url.as_deref()
    }

    /// Returns the user name and password of the first user who was configured, if the registry
    /// requires authentication.
    pub fn first_user(&self) -> Option<&crate::User> {
        self.authenticator.as_ref()?.first_user()
    }

    /// Returns whether clients must send Basic credentials.
    pub const fn requires_authentication(&self) -> bool {
        self.authenticator.is_some()
    }

    pub(crate) const fn port(&self) -> u16 {
        self.port
    }

    /// Calls `f` with the registry. Requests to the registry wait meanwhile.
    pub fn inspect<T>(&self, f: impl FnOnce(&Registry) -> T) -> T {
        f(&self.store.lock().registry)
    }

    /// Handles a request without authentication or faults. Blocks until its changes are stored.
    pub fn handle(&self, request: &Request<'_>) -> Response {
        let mut store = self.store.lock();
        let response = store.registry.handle(request, wall_clock(&self.driver));
        match store.commit(&self.driver, &response.changes) {
            Ok(()) => response,
            Err(error) => {
                let message = format!("cannot store the Schema Registry's change: {error}");
                tracing::error!("{message}");
                store.roll_back(&self.driver);
                Response::error(STORE_ERROR, &message)
            }
        }
    }
}

impl Store {
    /// Persists changes that the registry has applied, and reports them to the world.
    fn commit(&mut self, driver: &Driver, changes: &[Change]) -> io::Result<()> {
        if changes.is_empty() {
            return Ok(());
        }
        if let Some(journal) = &mut self.journal {
            journal.append(changes)?;
        }
        report(driver, changes)
    }

    /// Discards the changes that were not committed.
    fn roll_back(&mut self, driver: &Driver) {
        let committed = driver.inspect("schemas", |state| state.world.schema_changes().to_vec());
        match Registry::from_json_changes(committed.iter().map(|change| change.as_str())) {
            Ok(registry) => self.registry = registry,
            Err(error) => driver.with("schemas", |state| {
                state.die(format!("klamm has a bug: the Schema Registry cannot be restored: {error}"))
            }),
        }
    }
}

/// Passes changes to the world, and so to its recordings.
fn report(driver: &Driver, changes: &[Change]) -> io::Result<()> {
    let changes = changes.iter().map(serde_json::to_string).collect::<Result<Vec<_>, _>>()?;
    driver.with("schemas", |state| {
        for change in changes {
            state.input(Input::SchemaRegistry(SchemaRegistryInput::Change(change.into())));
        }
        state.flush_explored_recording();
    });
    Ok(())
}

/// Returns the cluster's wall-clock time in milliseconds.
fn wall_clock(driver: &Driver) -> i64 {
    driver.inspect("schemas", |state| {
        state.world.settings().wall_epoch.millis().saturating_add(state.clock.now().as_millis())
    })
}
