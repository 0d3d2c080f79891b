//! TCP proxies in front of the Kafka nodes' listeners. Every connection passes through this
//! process, frame by frame.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use klamm_common::NodeId;
use klamm_world::FaultId;
use klamm_world::fault::RequestAction;

use crate::fault_matching::Route;
use crate::frames::{Frame, node_of};
use crate::network_faults::{NetworkFaults, ProxiedConnection, Verdict};

/// How long to keep a connection open after the client closed it, so that the node can read the
/// last held request.
const LINGER: Duration = Duration::from_secs(1);

/// The read timeout for checking whether a connection is closed.
const PEEK_TIMEOUT: Duration = Duration::from_millis(1);

/// Starts a proxy for `node`, which listens on `port`, and returns the proxy's port.
///
/// # Errors
///
/// Returns an error if no port can be bound.
pub(crate) fn open(faults: &Arc<NetworkFaults>, node: NodeId, port: u16) -> io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let own = listener.local_addr()?.port();
    let faults = Arc::downgrade(faults);
    thread::spawn(move || {
        for source in listener.incoming() {
            let (Some(faults), Ok(source)) = (faults.upgrade(), source) else { return };
            thread::spawn(move || {
                // If the node is down, the client sees its connection closed.
                let Ok(target) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)) else { return };
                let route = Connection { faults, node, shared: Mutex::default() };
                let _ = route.forward(&source, &target);
            });
        }
    });
    Ok(own)
}

/// A proxied connection.
struct Connection {
    faults: Arc<NetworkFaults>,
    node: NodeId,
    shared: Mutex<Shared>,
}

/// State shared by both directions of a connection.
#[derive(Default)]
struct Shared {
    /// The node that opened the connection, or `None` for a client.
    peer: Option<NodeId>,
    /// Pending response faults, by correlation ID.
    responses: BTreeMap<i32, (FaultId, RequestAction)>,
}

impl Connection {
    fn shared(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Forwards requests and responses until either end closes.
    fn forward(&self, source: &TcpStream, target: &TcpStream) -> io::Result<()> {
        source.set_nodelay(true)?;
        target.set_nodelay(true)?;
        let both = [source.try_clone()?, target.try_clone()?];
        thread::scope(|scope| {
            scope.spawn(move || {
                let [mut source, mut target] = both;
                let _ = self.forward_responses(&mut source, &mut target);
                let _ = source.shutdown(Shutdown::Both);
                let _ = target.shutdown(Shutdown::Both);
            });
            let (mut from, mut to) = (source, target);
            if matches!(self.forward_requests(&mut from, &mut to), Ok(true)) {
                thread::sleep(LINGER);
            }
            let _ = target.shutdown(Shutdown::Both);
            let _ = source.shutdown(Shutdown::Both);
        });
        Ok(())
    }

    /// Forwards requests. Returns whether the last one was held.
    fn forward_requests(&self, source: &mut &TcpStream, target: &mut &TcpStream) -> io::Result<bool> {
        let (mut held, mut noted) = (false, false);
        while let Some(frame) = Frame::read(source)? {
            let arrived = Instant::now();
            let Some(header) = frame.header() else { return Ok(false) };
            let from = node_of(&header.client_id);
            if !noted {
                noted = true;
                self.shared().peer = from;
                let streams = [source.try_clone()?, target.try_clone()?];
                self.faults.register(ProxiedConnection { node: self.node, peer: from, streams });
            }
            held = false;
            match self.faults.request(from, self.node, &header) {
                None => {}
                Some((id, RequestAction::Hold)) => {
                    held = true;
                    self.faults.wait(id);
                }
                Some((_, RequestAction::Delay(by))) => thread::sleep(by),
                Some((_, RequestAction::Drop)) => return discard(source),
                Some((_, RequestAction::CloseBefore)) => return Ok(false),
                Some(response) => {
                    self.shared().responses.insert(header.correlation_id, response);
                }
            }
            let route = Route { from, to: Some(self.node), is_response: false };
            match self.apply_network_faults(route, arrived) {
                Some(waited) => held |= waited,
                None => return discard(source),
            }
            frame.write(target)?;
        }
        Ok(held)
    }

    fn forward_responses(&self, source: &mut TcpStream, target: &mut TcpStream) -> io::Result<()> {
        while let Some(frame) = Frame::read(target)? {
            let arrived = Instant::now();
            let (peer, fate) = {
                let mut shared = self.shared();
                let fate = frame.correlation_id().and_then(|id| shared.responses.remove(&id));
                (shared.peer, fate)
            };
            if let Some((id, _)) = fate {
                self.faults.count_response_hit(id);
            }
            match fate {
                Some((id, RequestAction::HoldResponse)) => {
                    self.faults.wait(id);
                    // Drop the response if the node died in the meantime: its connections were
                    // reset.
                    target.set_read_timeout(Some(PEEK_TIMEOUT))?;
                    if matches!(target.peek(&mut [0]), Ok(0)) {
                        return Ok(());
                    }
                    target.set_read_timeout(None)?;
                }
                Some((_, RequestAction::DelayResponse(by))) => thread::sleep(by),
                Some((_, RequestAction::DropResponse)) => return discard(&mut &*target).map(drop),
                Some((_, RequestAction::CloseAfter)) => return Ok(()),
                _ => {}
            }
            let route = Route { from: Some(self.node), to: peer, is_response: true };
            if self.apply_network_faults(route, arrived).is_none() {
                return discard(&mut &*target).map(drop);
            }
            frame.write(source)?;
        }
        Ok(())
    }

    /// Applies network faults to a message. Returns whether it was held, or `None` if it is lost.
    fn apply_network_faults(&self, route: Route, arrived: Instant) -> Option<bool> {
        let mut held = false;
        loop {
            match self.faults.network(route) {
                Verdict::Pass => return Some(held),
                Verdict::Hold(id) => {
                    held = true;
                    self.faults.wait(id);
                }
                Verdict::Delay(by) => {
                    thread::sleep(by.saturating_sub(arrived.elapsed()));
                    return Some(held);
                }
                Verdict::Silence => return None,
            }
        }
    }
}

/// Discards all input until the connection closes.
fn discard(from: &mut &TcpStream) -> io::Result<bool> {
    io::copy(from, &mut io::sink())?;
    Ok(false)
}
