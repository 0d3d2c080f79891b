//! Binds the registry's port, loads its schemas and starts its listener.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use crate::plan::run_dir::SERVICE_LISTENER;
use klamm_common::host_port;
use klamm_schema_registry::Request;
use klamm_sorted::SortedMap;
use klamm_world::{Input, SchemaRegistryInput};
use parking_lot::Mutex;
use socket2::Socket;
use tokio::sync::{mpsc, watch};

use super::authentication::Authenticator;
use super::journal::Journal;
use super::{HostedRegistry, Store, http, report, wall_clock};
use crate::config::sasl_config::has_tls;
use crate::config::schema_registry::SchemaRegistrySettings;
use crate::config::settings::{ServerSettings, StartError};
use crate::driver::Driver;
use crate::net::bind::resolve_bind_and_advertised;
use crate::net::listener::Port;
use crate::server::tasks::{spawn, unless_stopped};

/// A registry whose port is bound, but that has not started yet.
pub(crate) struct BoundRegistry {
    settings: SchemaRegistrySettings,
    data_dir: Option<PathBuf>,
    authenticator: Option<Authenticator>,
    /// The advertised host.
    host: String,
    port: Port,
    /// The port that distinguishes the requests of the service of `klamm explore` from the test's.
    service_port: Option<Port>,
}

impl BoundRegistry {
    /// Validates the settings and binds the port. Returns `None` if the registry is not enabled.
    /// `properties` are the brokers' properties, including their users.
    pub(crate) fn bind(
        server: &ServerSettings,
        properties: &SortedMap<String, String>,
    ) -> Result<Option<Self>, StartError> {
        let Some(settings) = server.schema_registry.clone() else { return Ok(None) };
        let (ip, host) = resolve_bind_and_advertised(&server.host, server.advertise.as_deref())?;
        let authenticator = Authenticator::new(&settings.access, server, properties)?;
        if authenticator.is_some() && has_tls(properties, &server.listener_name) && !ip.is_loopback() {
            return Err(StartError::Settings(format!(
                "listener {} uses TLS, but the Schema Registry does not, so it would receive passwords \
                 unencrypted on {ip}; listen on 127.0.0.1, or disable the registry",
                server.listener_name
            )));
        }
        let has_service = server.listeners.iter().any(|listener| listener.name == SERVICE_LISTENER);
        Ok(Some(Self {
            port: bind(ip, settings.port)?,
            service_port: has_service.then(|| bind(ip, 0)).transpose()?,
            settings,
            data_dir: server.data_dir.clone(),
            authenticator,
            host,
        }))
    }

    /// Loads the schemas and accepts connections until `stop` is set. The caller must have locked
    /// the data directory.
    pub(crate) fn start(
        mut self,
        driver: &Arc<Driver>,
        alive: &mpsc::Sender<()>,
        stop: &watch::Sender<bool>,
    ) -> Result<Arc<HostedRegistry>, StartError> {
        driver.with("schemas", |state| state.input(Input::SchemaRegistry(SchemaRegistryInput::Start)));
        let store = self.load(driver)?;
        let url = |port: &Port| format!("http://{}", host_port(&self.host, port.address.port()));
        let registry = Arc::new(HostedRegistry {
            driver: driver.clone(),
            store: Mutex::new(store),
            authenticator: self.authenticator,
            allowed_hosts: self.settings.allowed_hosts.iter().chain([&self.host]).cloned().collect(),
            url: url(&self.port),
            port: self.port.address.port(),
            service_url: self.service_port.as_ref().map(url),
            _reservation: self.port.reservation(),
        });
        let service = self.service_port.as_mut().map(|port| (port, true));
        for (port, from_service) in [(&mut self.port, false)].into_iter().chain(service) {
            let task = http::accept(registry.clone(), listen(port)?, from_service, alive.clone());
            spawn(driver, alive, unless_stopped(task, stop.subscribe()));
        }
        Ok(registry)
    }

    /// Reads the data directory, and then applies the settings.
    fn load(&self, driver: &Driver) -> Result<Store, StartError> {
        let mut store = Store::default();
        let storage_error = |source| match &self.data_dir {
            Some(path) => StartError::DataDir { path: path.clone(), source },
            None => StartError::Settings(format!("cannot start the Schema Registry: {source}")),
        };
        let mut is_new = true;
        if let Some(dir) = &self.data_dir {
            let (journal, changes) = Journal::open(dir, &mut store.registry).map_err(storage_error)?;
            report(driver, &changes).map_err(storage_error)?;
            (store.journal, is_new) = (Some(journal), changes.is_empty());
        }
        let mut changes = Vec::new();
        if let Some(level) = self.settings.compatibility.as_ref().filter(|_| is_new) {
            let body = serde_json::json!({ "compatibility": level }).to_string();
            let request = Request::new("PUT", "/config").with_header("content-type", "application/json");
            let response = store.registry.handle(&request.with_body(body.as_bytes()), wall_clock(driver));
            if response.status != 200 {
                return Err(StartError::Settings(format!(
                    "invalid Schema Registry compatibility level {level:?}: expected NONE, BACKWARD, \
                     FORWARD or FULL, or one of the last three followed by _TRANSITIVE"
                )));
            }
            changes = response.changes;
        }
        if let Some(dir) = &self.settings.schemas {
            let registered =
                store.registry.register_files(dir, &self.settings.excluded_schemas, wall_clock(driver));
            let registered = registered.map_err(|error| {
                StartError::Settings(format!("cannot register the schemas in {}: {error}", dir.display()))
            })?;
            registered.warnings.iter().for_each(|warning| tracing::warn!("{}: {warning}", dir.display()));
            changes.extend(registered.changes);
        }
        store.commit(driver, &changes).map_err(storage_error)?;
        Ok(store)
    }
}

fn bind(ip: IpAddr, port: u16) -> Result<Port, StartError> {
    let address = SocketAddr::new(ip, port);
    Port::bind(address).map_err(|source| StartError::Bind { address, source })
}

fn listen(port: &mut Port) -> Result<Socket, StartError> {
    port.listen().map_err(|source| StartError::Bind { address: port.address, source })
}
