//! The async API of a running cluster.

use std::collections::BTreeMap;

use tinyjson::JsonValue;

use crate::builder::Builder;
use crate::clock::Clock;
use crate::error::Error;
use crate::ids::{BrokerId, NodeId};
use crate::json::{Json as _, sorted};
use crate::live::Live;
use crate::node::{Broker, Controller};
use crate::see::{NodeRole, World};

/// A running cluster with async methods. Dropping it stops the klamm process.
#[derive(Debug)]
pub struct Cluster {
    live: Live,
}

impl Cluster {
    /// Returns a builder with the default configuration.
    pub fn builder() -> Builder {
        Builder::default()
    }

    pub(crate) const fn new(live: Live) -> Self {
        Self { live }
    }

    pub(crate) const fn live(&self) -> &Live {
        &self.live
    }

    /// Returns the brokers' addresses for a client's `bootstrap.servers`, such as
    /// `127.0.0.1:40001,127.0.0.1:40002`.
    pub fn bootstrap_servers(&self) -> String {
        self.live.ready.at("bootstrap").words()
    }

    /// Returns the controllers' addresses for `bootstrap.controllers`, which clients use to connect
    /// to controllers directly.
    pub fn bootstrap_controllers(&self) -> String {
        self.live.ready.at("bootstrap_controllers").words()
    }

    /// Returns the base URL of the HTTP control API, for features that this crate has no method
    /// for. The path `/v1/openapi.json` describes all endpoints.
    pub fn control_address(&self) -> &str {
        &self.live.api.address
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
    /// Returns [`Error::NoUser`] if the user does not exist.
    pub fn client_config(&self, user: &str) -> Result<BTreeMap<String, String>, Error> {
        let no_user = || Error::NoUser { user: user.to_owned() };
        let stem = self.live.ready.at("client_files").at(user).text().ok_or_else(no_user)?;
        let file = format!("{stem}-librdkafka.json");
        let unreadable = |why: &dyn std::fmt::Display| Error::Dead(format!("cannot read {file}: {why}"));
        let text = std::fs::read_to_string(&file).map_err(|error| unreadable(&error))?;
        let config: JsonValue = text.trim().parse().map_err(|error| unreadable(&error))?;
        let JsonValue::Object(config) = config else { return Err(unreadable(&"expected a JSON object")) };
        Ok(sorted(config.into_iter().map(|(key, value)| (key, value.words()))))
    }

    /// Returns the broker with this id.
    ///
    /// # Errors
    ///
    /// Returns [`Error::NoBroker`] if the broker does not exist.
    pub fn broker(&self, id: impl Into<BrokerId>) -> Result<Broker<'_>, Error> {
        let BrokerId(id) = id.into();
        let brokers = self.live.ready.at("brokers").each();
        let Some(broker) = brokers.iter().find(|broker| broker.at("id").id() == id) else {
            let all = brokers.iter().map(|broker| broker.at("id").id()).collect();
            return Err(Error::NoBroker { broker: id, all });
        };
        let (host, port) = (broker.at("host").words(), broker.at("port").id());
        let address = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        Ok(Broker { live: &self.live, id, address })
    }

    /// Returns the controller with this id. Controller ids are 100, 101 and 102 by default.
    ///
    /// # Errors
    ///
    /// Returns [`Error::NoController`] if the controller does not exist.
    pub fn controller(&self, id: impl Into<BrokerId>) -> Result<Controller<'_>, Error> {
        let BrokerId(id) = id.into();
        let nodes = self.live.api.world()?.nodes().into_iter();
        let all = nodes.filter(|node| node.role == NodeRole::Controller).map(|node| node.node.0);
        let all: Vec<_> = all.collect();
        if all.contains(&id) {
            Ok(Controller { live: &self.live, id })
        } else {
            Err(Error::NoController { controller: id, all })
        }
    }

    /// Returns the id of the active controller, or `None` if there is none.
    #[track_caller]
    pub fn active_controller(&self) -> Option<NodeId> {
        self.look(World::active_controller)
    }

    /// Returns the cluster's clock, to pause, advance or speed up time.
    pub fn clock(&self) -> Clock<'_> {
        Clock { api: &self.live.api }
    }

    /// Stops the cluster. This is the same as dropping it.
    pub async fn stop(self) {
        drop(self);
    }
}
