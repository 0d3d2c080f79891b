//! In-process connections, which take the same path as a client's but use no socket. They need no
//! authentication, and are authorized for everything.

use std::sync::Arc;

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::ClientRequest;

use crate::driver::Driver;
use crate::net::outbox::{Outbox, Reply};

/// The `client.id` of klamm's own requests.
const CLIENT_ID: &str = "klamm";

/// An in-process connection to a broker, on behalf of the code that started the cluster. Dropping
/// it closes the connection.
#[derive(Debug)]
pub struct AdminConnection {
    driver: Arc<Driver>,
    id: ConnectionId,
    outbox: Arc<Outbox>,
}

impl AdminConnection {
    pub(crate) fn open(driver: &Arc<Driver>, broker: NodeId) -> Self {
        let (id, outbox) = (driver.next_connection(), Outbox::new());
        let host = StrBytes::from_static_str(IN_PROCESS_HOST);
        driver.with("call", |state| state.connect(id, broker, host.into(), None, outbox.clone()));
        Self { driver: driver.clone(), id, outbox }
    }

    /// Sends a request with this `client.id`, or klamm's own.
    pub fn send(&self, client_id: Option<&str>, api_key: ApiKey, api_version: i16, request: Request) {
        let request = ClientRequest {
            connection: self.id,
            correlation_id: 0,
            api_key,
            api_version,
            client_id: Some(client_id.unwrap_or(CLIENT_ID).to_owned().into()),
            request,
            inspected: None,
        };
        self.driver.with("call", |state| state.request(self.id, request));
    }

    /// Sends the connection's only request, and waits for its response.
    pub(crate) async fn call(
        self,
        client_id: Option<&str>,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
    ) -> Option<Response> {
        self.send(client_id, api_key, api_version, request);
        let mut responses = Vec::new();
        while self.receive(&mut responses) && responses.is_empty() {
            self.outbox.woken().await;
        }
        responses.pop().flatten()
    }

    /// Appends the outcomes of the completed requests to `responses`, in request order. `None` is a
    /// request that has no response. Returns `false` if the connection is broken.
    pub fn receive(&self, responses: &mut Vec<Option<Response>>) -> bool {
        let mut replies = Vec::new();
        let closed = self.outbox.take(&mut replies);
        for reply in replies {
            match reply {
                Reply::Response { response, .. } => responses.push(Some(response)),
                Reply::NoResponse => responses.push(None),
                Reply::Damaged { .. } => return false,
            }
        }
        closed.is_none()
    }
}

impl Drop for AdminConnection {
    fn drop(&mut self) {
        self.driver.with("call", |state| state.disconnect(self.id));
    }
}

/// Sends a request to a broker. Returns `None` if the broker goes down before responding.
pub(crate) async fn send_request(
    driver: &Arc<Driver>,
    broker: NodeId,
    api_key: ApiKey,
    api_version: i16,
    request: Request,
) -> Option<Response> {
    AdminConnection::open(driver, broker).call(None, api_key, api_version, request).await
}
