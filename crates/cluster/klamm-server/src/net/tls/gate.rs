//! Applies faults to TLS handshakes, which the driver performs on behalf of a broker.

use klamm_common::NodeId;
use klamm_world::{FaultId, Input};
use tokio::net::TcpStream;

use crate::driver::Driver;
use crate::net::stream::reset_on_close;

/// A gate that holds one handshake while its broker is paused or cut off from its clients.
pub(super) struct HandshakeGate<'a> {
    driver: &'a Driver,
    broker: NodeId,
    /// The number of resets of the broker's connections before this one was accepted.
    resets: u64,
    /// The last fault that was reported to hold this handshake.
    reported: Option<FaultId>,
}

impl<'a> HandshakeGate<'a> {
    pub(super) fn new(driver: &'a Driver, broker: NodeId) -> Self {
        let resets = driver.inspect("handshake", |state| state.resets(broker));
        Self { driver, broker, resets, reported: None }
    }

    /// Waits until the handshake may take its next step.
    ///
    /// # Errors
    ///
    /// Returns a human-readable reason if a fault has reset the connection.
    pub(super) async fn pass(&mut self, socket: &TcpStream) -> Result<(), String> {
        loop {
            let change = self.driver.wait_for("handshake", |state| {
                let is_reset = state.resets(self.broker) != self.resets;
                let blocker = state.world.handshake_blocker(self.broker);
                (is_reset || blocker.is_none() || blocker != self.reported).then_some((is_reset, blocker))
            });
            let (is_reset, blocker) = change.await;
            if is_reset {
                reset_on_close(socket);
                return Err("a fault reset the connection".to_owned());
            }
            let Some(fault) = blocker else { return Ok(()) };
            self.reported = Some(fault);
            self.driver.with("handshake", |state| state.input(Input::WrongCertificate { fault }));
        }
    }
}
