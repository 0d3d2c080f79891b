//! The async API of a running cluster.

use klamm_test_support::{unknown_node, unknown_user};
use std::collections::BTreeMap;

use tinyjson::JsonValue;

use crate::builder::Builder;
use crate::clock::Clock;
use crate::cluster_handle::ClusterHandle;
use crate::json::{Json as _, collect_map};
use crate::node::{Broker, Controller};
use crate::state::{NodeRole, World};
use crate::{BrokerId, Error, ErrorKind, NodeId};

/// A running cluster with async methods. Dropping it stops the klamm process.
#[derive(Debug)]
pub struct Cluster {
    handle: ClusterHandle,
}

/// # Connecting clients, nodes and the clock
impl Cluster {
    /// Returns a builder with the default configuration.
    pub fn builder() -> Builder {
        Builder::default()
    }

    pub(crate) const fn new(handle: ClusterHandle) -> Self {
        Self { handle }
    }

    pub(crate) const fn handle(&self) -> &ClusterHandle {
        &self.handle
    }

    /// Returns the brokers' addresses for a client's `bootstrap.servers`, such as
    /// `127.0.0.1:40001,127.0.0.1:40002`.
    pub fn bootstrap_servers(&self) -> String {
        self.handle.reporter.track_current_test();
        self.handle.startup_info.at("bootstrap").string_or_empty()
    }

    /// Returns the controllers' addresses for `bootstrap.controllers`, which clients use to connect
    /// to controllers directly.
    pub fn bootstrap_controllers(&self) -> String {
        self.handle.startup_info.at("bootstrap_controllers").string_or_empty()
    }

    /// Returns the `bootstrap.servers` of an additional listener, or `None` if there is none with
    /// this name.
    pub fn listener(&self, name: &str) -> Option<String> {
        self.handle.startup_info.at("listeners").at(name).as_text().map(str::to_owned)
    }

    /// Returns the base URL of the Schema Registry, or `None` if the cluster has none.
    pub fn schema_registry_url(&self) -> Option<&str> {
        self.handle.startup_info.at("schema_registry").as_text()
    }

    /// Returns the base URL of the HTTP control API, for features that this crate has no method
    /// for. The path `/v1/openapi.json` describes all endpoints.
    pub fn control_address(&self) -> &str {
        &self.handle.api.address
    }

    /// Returns the client configuration for a user added with [`Builder::user`], with librdkafka's
    /// property names.
    ///
    /// It always contains `bootstrap.servers` and `security.protocol`. With SASL it also contains
    /// `sasl.mechanism`, `sasl.username` and `sasl.password`, and with TLS `ssl.ca.pem`,
    /// `ssl.certificate.pem` and `ssl.key.pem`.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the user does not exist.
    pub fn client_config(&self, user: &str) -> Result<BTreeMap<String, String>, Error> {
        let no_user = || unknown_user(user);
        let stem = self.handle.startup_info.at("client_files").at(user).as_text().ok_or_else(no_user)?;
        let file = format!("{stem}-librdkafka.json");
        let unreadable = |reason: &dyn std::fmt::Display| {
            Error::new(ErrorKind::Stopped, format!("cannot read {file}: {reason}"))
        };
        let text = std::fs::read_to_string(&file).map_err(|error| unreadable(&error))?;
        let config: JsonValue = text.trim().parse().map_err(|error| unreadable(&error))?;
        let JsonValue::Object(config) = config else { return Err(unreadable(&"expected a JSON object")) };
        Ok(collect_map(config.into_iter().map(|(key, value)| (key, value.string_or_empty()))))
    }

    /// Returns the client configuration for the first user, like [`Cluster::client_config`]. For a
    /// plaintext cluster, it has only `bootstrap.servers` and `security.protocol`.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the cluster is secured and
    /// has no user.
    pub fn default_client_config(&self) -> Result<BTreeMap<String, String>, Error> {
        let info = &self.handle.startup_info;
        if info.at("client").is_null() {
            let config = [
                ("bootstrap.servers", self.bootstrap_servers()),
                ("security.protocol", "PLAINTEXT".to_owned()),
            ];
            return Ok(collect_map(config.into_iter().map(|(key, value)| (key.to_owned(), value))));
        }
        self.client_config(
            info.at("users").elements().first().and_then(JsonValue::as_text).unwrap_or("client"),
        )
    }

    /// Returns the broker with this id.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the broker does not exist.
    pub fn broker(&self, id: impl Into<BrokerId>) -> Result<Broker<'_>, Error> {
        let NodeId(id) = id.into().node();
        let brokers = self.handle.brokers();
        match brokers.iter().find(|(broker, _)| *broker == id) {
            Some((_, address)) => Ok(Broker { handle: &self.handle, id, address: address.clone() }),
            None => Err(unknown_node("broker", id, brokers.iter().map(|(id, _)| *id))),
        }
    }

    /// Returns all brokers in order of their ids, including those that are down.
    pub fn brokers(&self) -> Vec<Broker<'_>> {
        let brokers = self.handle.brokers().into_iter();
        brokers.map(|(id, address)| Broker { handle: &self.handle, id, address }).collect()
    }

    /// Returns the controller with this id. Controller ids are 100, 101 and 102 by default.
    ///
    /// # Errors
    ///
    /// Returns [`ErrorKind::NotFound`] if the controller does not
    /// exist.
    pub fn controller(&self, id: impl Into<BrokerId>) -> Result<Controller<'_>, Error> {
        let NodeId(id) = id.into().node();
        let nodes = self.handle.api.world()?.nodes().into_iter();
        let all = nodes.filter(|node| node.role == NodeRole::Controller).map(|node| node.node.0);
        let all: Vec<_> = all.collect();
        if all.contains(&id) {
            Ok(Controller { handle: &self.handle, id })
        } else {
            Err(unknown_node("controller", id, all.into_iter()))
        }
    }

    /// Returns the id of the active controller, or `None` if there is none.
    #[track_caller]
    pub fn active_controller(&self) -> Option<NodeId> {
        self.inspect(World::active_controller)
    }

    /// Returns the cluster's clock, to pause, advance or speed up time.
    pub fn clock(&self) -> Clock<'_> {
        Clock { api: &self.handle.api }
    }

    /// Stops the cluster. This is the same as dropping it.
    pub async fn stop(self) {
        drop(self);
    }
}
