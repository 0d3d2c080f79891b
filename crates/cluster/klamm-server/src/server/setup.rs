//! Lets a blocking client prepare a cluster before its start returns.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_wire::api::{decode_request_in, encode_response};
use klamm_wire::{ApiKey, KafkaVersion, Request, Response};
use klamm_world::World;
use tokio::time::timeout;

use crate::config::settings::StartError;
use crate::driver::Driver;
use crate::explore::Enlargement;
use crate::net::local_request::send_request;
use crate::runtime::block_on;
use crate::topics::live_broker;

/// The size of a frame's length prefix.
const LENGTH_BYTES: usize = 4;

/// A function that prepares a cluster whose users and topics exist. It runs on its own thread, at
/// every start with these settings.
#[derive(Clone)]
pub struct Setup(pub Arc<dyn Fn(SetupConnection) -> Result<(), String> + Send + Sync>);

impl fmt::Debug for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Setup")
    }
}

impl Setup {
    /// Runs the function, and waits until every broker knows of its changes.
    pub(super) async fn run(
        &self,
        driver: &Arc<Driver>,
        release: KafkaVersion,
        enlargement: Option<Enlargement>,
        deadline: Duration,
    ) -> Result<(), StartError> {
        let (setup, connection) =
            (self.0.clone(), SetupConnection { driver: driver.clone(), release, enlargement, deadline });
        let failed = |reason: &dyn fmt::Display| StartError::Settings(format!("the setup failed: {reason}"));
        let finished = tokio::task::spawn_blocking(move || setup(connection)).await;
        finished.map_err(|error| failed(&error))?.map_err(StartError::Settings)?;
        let latest = |world: &World| world.metadata().map(|image| image.provenance.last_contained_offset);
        let changed = driver.inspect("setup", |state| latest(&state.world)).unwrap_or_default();
        let known = driver.wait_for("setup", |state| (state.world.metadata_known() >= changed).then_some(()));
        timeout(deadline, known).await.map_err(|error| failed(&error))
    }
}

/// Access to the brokers that needs no authentication, and is authorized for everything.
#[derive(Debug)]
pub struct SetupConnection {
    driver: Arc<Driver>,
    release: KafkaVersion,
    enlargement: Option<Enlargement>,
    deadline: Duration,
}

impl SetupConnection {
    /// Sends a request with its length prefix to a broker, or to any broker, and blocks until the
    /// response arrives. Returns it without the prefix, or `None` if there is none.
    pub fn exchange(&self, broker: Option<i32>, frame: &[u8]) -> Option<Bytes> {
        let decoded =
            decode_request_in(Bytes::copy_from_slice(frame.get(LENGTH_BYTES..)?), self.release).ok()?;
        let header = decoded.header;
        let response = self.send(broker, header.api_key, header.api_version, decoded.request)?;
        let parts =
            encode_response(header.api_key, header.api_version, header.correlation_id, &response).ok()?;
        Some(Bytes::from(parts.concat()).slice(LENGTH_BYTES..))
    }

    /// Like [`SetupConnection::exchange`], for a decoded request.
    pub fn send(
        &self,
        broker: Option<i32>,
        key: ApiKey,
        version: i16,
        mut request: Request,
    ) -> Option<Response> {
        let broker = self.driver.inspect("setup", |state| {
            if let Some(enlargement) = self.enlargement {
                enlargement.adapt(&state.world, &mut request);
            }
            broker.map(NodeId).or_else(|| live_broker(&state.world))
        })?;
        let sent = send_request(&self.driver, broker, key, version, request);
        block_on(async { timeout(self.deadline, sent).await }).ok()?
    }
}
