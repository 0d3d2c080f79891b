//! In-process requests, which take the same path as a client's but use no socket.

use std::sync::Arc;

use klamm_common::{ConnectionId, IN_PROCESS_HOST, NodeId};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::ClientRequest;

use crate::driver::Driver;
use crate::net::outbox::{Outbox, Reply};

/// The `client.id` of klamm's own requests.
const CLIENT_ID: &str = "klamm";

/// A guard that closes the request's connection when the caller gets the response or cancels.
struct ConnectionGuard<'a> {
    driver: &'a Driver,
    connection: ConnectionId,
}

impl Drop for ConnectionGuard<'_> {
    fn drop(&mut self) {
        self.driver.with("call", |state| state.disconnect(self.connection));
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
    let (connection, outbox) = (driver.next_connection(), Outbox::new());
    driver.with("call", |state| {
        state.connect(
            connection,
            broker,
            StrBytes::from_static_str(IN_PROCESS_HOST).into(),
            None,
            outbox.clone(),
        );
        let request = ClientRequest {
            connection,
            correlation_id: 0,
            api_key,
            api_version,
            client_id: Some(StrBytes::from_static_str(CLIENT_ID)),
            request,
            inspected: None,
        };
        state.request(connection, request);
    });
    let _guard = ConnectionGuard { driver, connection };
    let mut responses = Vec::new();
    loop {
        let closed = outbox.take(&mut responses);
        match responses.pop() {
            Some(Reply::Response { response, .. }) => return Some(response),
            Some(Reply::NoResponse | Reply::Damaged { .. }) => return None,
            None if closed.is_some() => return None,
            None => outbox.woken().await,
        }
    }
}
