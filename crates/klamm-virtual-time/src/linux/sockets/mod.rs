//! Finds the connections whose other end is outside the tree.
//!
//! The supervisor notes the inode of each socket that the tree connects, listens on or accepts.
//! Before a skip, it looks the new ones up in the kernel's tables. A connection is inside if its
//! other end, or the listener that will accept it, is one of the tree's sockets too.

mod diag;

use std::collections::{BTreeMap, BTreeSet};
use std::os::fd::RawFd;
use std::os::unix::fs::MetadataExt as _;
use std::time::{Duration, Instant};
use std::{fs, io};

use libc::c_int;
use nix::unistd::{Pid, getpid};

use self::diag::{Diag, IpSocket, IpTable};
use super::blocked::Busy;
use super::clock::Time;
use super::holds::Hold;
use super::tracee::{Stopped, SystemCall, descriptor_path};
use super::{context, system};

/// `SO_RCVTIMEO` and `SO_SNDTIMEO`, in their old and their new form.
pub(super) const TIMEOUT_OPTIONS: [c_int; 4] = [libc::SO_RCVTIMEO, 66, libc::SO_SNDTIMEO, 67];

/// The real time between two lookups while an outside connection is open. A lookup takes about a
/// millisecond.
const RECHECK_INTERVAL: Duration = Duration::from_millis(25);
/// The most virtual time that passes while the kernel delays data between two of the tree's
/// sockets.
const DELAYED_DATA_INTERVAL: Duration = Duration::from_millis(100);
/// The number of new sockets after which the closed ones are forgotten, even without a skip.
const MAX_NEW_SOCKETS: usize = 10_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    Receive,
    Send,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protocol {
    Tcp,
    Udp,
    Unix,
    /// A protocol without a table, or a socket in another network namespace.
    Opaque,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Peer {
    /// The socket has only had an option set.
    NoneYet,
    Unknown,
    Inside,
}

/// One of the tree's sockets.
#[derive(Debug)]
struct Socket {
    /// The process and the descriptor with which it was last seen.
    process: Pid,
    descriptor: RawFd,
    protocol: Protocol,
    peer: Peer,
    has_receive_timeout: bool,
    has_send_timeout: bool,
}

impl Socket {
    fn is_at_its_descriptor(&self, inode: u64) -> bool {
        inode_of(self.process, self.descriptor) == Some(inode)
    }
}

#[derive(Debug)]
pub(super) struct Sockets {
    diag: Diag,
    network_namespace: Option<u64>,
    by_inode: BTreeMap<u64, Socket>,
    /// Whether the tree has used IPv6, whose tables are otherwise not read.
    has_v6: bool,
    /// The number of sockets that have been noted since the last lookup.
    new_sockets: usize,
    /// An outside connection that the last lookup has found, and the time of that lookup.
    outside: Option<(Hold, Instant)>,
    /// The TCP connections inside the tree.
    connections: Vec<IpSocket>,
    /// The virtual time after which they are checked for delayed data again.
    next_delay_check: Time,
}

impl Sockets {
    pub(super) fn new() -> io::Result<Self> {
        let open = || {
            let mut diag = Diag::open()?;
            diag.ip_sockets(IpTable { is_tcp: true, is_v6: false }, 1 << diag::LISTEN)?;
            io::Result::Ok(diag)
        };
        Ok(Self {
            diag: open().map_err(|error| context("the kernel does not list sockets (sock_diag)", error))?,
            network_namespace: network_namespace(getpid()),
            by_inode: BTreeMap::new(),
            has_v6: false,
            new_sockets: 0,
            outside: None,
            connections: Vec::new(),
            next_delay_check: Time::ZERO,
        })
    }

    /// Notes the socket of a call that is about to run.
    pub(super) fn on_call(&mut self, process: Pid, stopped: &Stopped, call: &SystemCall) {
        let Some(socket) = self.note(process, stopped.thread, call.int(0)) else { return };
        match call.number {
            libc::SYS_setsockopt => {
                let has_timeout = stopped.memory().read_words(call.arguments[3]).ok() != Some([0, 0]);
                if TIMEOUT_OPTIONS[..2].contains(&call.int(2)) {
                    socket.has_receive_timeout = has_timeout;
                } else {
                    socket.has_send_timeout = has_timeout;
                }
            }
            // Only UDP can receive data without a further call.
            libc::SYS_bind if socket.protocol != Protocol::Udp => {}
            _ => {
                socket.peer = Peer::Unknown;
                self.new_sockets += 1;
            }
        }
    }

    /// Notes the socket that an `accept` has returned. It inherits its listener's timeouts.
    pub(super) fn on_accepted(&mut self, process: Pid, stopped: &Stopped) {
        let listener = inode_of(stopped.thread, stopped.call().int(0)).unwrap_or(0);
        let timeouts =
            [Direction::Receive, Direction::Send].map(|direction| self.has_timeout(listener, direction));
        if let Some(socket) = self.note(process, stopped.thread, stopped.result() as RawFd) {
            [socket.has_receive_timeout, socket.has_send_timeout] = timeouts;
            socket.peer = Peer::Unknown;
            self.new_sockets += 1;
        }
    }

    /// Returns the entry of a thread's socket. Returns `None` for one that talks to the kernel.
    fn note(&mut self, process: Pid, thread: Pid, descriptor: RawFd) -> Option<&mut Socket> {
        let inode = inode_of(thread, descriptor)?;
        if !self.by_inode.contains_key(&inode) {
            let name = system::socket_protocol(&descriptor_path(thread, descriptor))?;
            self.has_v6 |= name.ends_with("v6");
            let protocol = match name.trim_end_matches("v6") {
                "NETLINK" => return None,
                _ if network_namespace(thread) != self.network_namespace => Protocol::Opaque,
                "TCP" | "MPTCP" => Protocol::Tcp,
                "UDP" => Protocol::Udp,
                "UNIX" | "UNIX-STREAM" => Protocol::Unix,
                _ => Protocol::Opaque,
            };
            let (peer, has_receive_timeout, has_send_timeout) = (Peer::NoneYet, false, false);
            self.by_inode.insert(
                inode,
                Socket { process, descriptor, protocol, peer, has_receive_timeout, has_send_timeout },
            );
        }
        self.by_inode.get_mut(&inode)
    }

    pub(super) fn has_timeout(&self, inode: u64, direction: Direction) -> bool {
        self.by_inode.get(&inode).is_some_and(|socket| match direction {
            Direction::Receive => socket.has_receive_timeout,
            Direction::Send => socket.has_send_timeout,
        })
    }

    /// Forgets the closed sockets of a tree that has not been idle for a long time.
    pub(super) fn limit_memory(&mut self) {
        if self.new_sockets > MAX_NEW_SOCKETS {
            self.look_up();
            // A socket may be about to connect, so the next skip needs its own lookup.
            self.new_sockets = 1;
        }
    }

    /// Returns whether a skip to `target` needs [`Self::check`].
    pub(super) fn is_check_due(&self, target: Time) -> bool {
        self.new_sockets > 0 || self.outside.is_some() || target >= self.next_delay_check
    }

    /// Checks that no socket prevents a skip to `target`.
    pub(super) fn check(&mut self, now: Time, target: Time) -> Result<(), Busy> {
        let is_outdated = match &self.outside {
            Some((_, looked_up_at)) => looked_up_at.elapsed() >= RECHECK_INTERVAL,
            None => self.new_sockets > 0,
        };
        if is_outdated {
            self.look_up();
        }
        if let Some((hold, _)) = &self.outside {
            return Err(hold.clone().into());
        }
        if target >= self.next_delay_check {
            // A server that has hung can keep hundreds of connections whose client is gone.
            let open =
                BTreeSet::from_iter(self.connections.iter().map(|socket| (socket.local, socket.remote)));
            self.connections.retain(|socket| open.contains(&(socket.remote, socket.local)));
            self.connections =
                self.connections.iter().filter_map(|socket| self.diag.refresh(socket)).collect();
            if has_delayed_data(&self.connections) {
                return Err(Busy::Running);
            }
            self.next_delay_check = now + DELAYED_DATA_INTERVAL;
        }
        Ok(())
    }

    /// Finds the peers of the sockets that have an unknown one, and forgets closed sockets.
    fn look_up(&mut self) {
        let mut holds = Vec::new();
        for protocol in [Protocol::Tcp, Protocol::Udp, Protocol::Unix] {
            if !self
                .by_inode
                .values()
                .any(|socket| socket.protocol == protocol && socket.peer == Peer::Unknown)
            {
                continue;
            }
            let found = if protocol == Protocol::Unix {
                self.find_unix_peers()
            } else {
                self.find_ip_peers(protocol)
            };
            let Ok(mut found) = found else {
                // This kernel has no such table.
                let sockets = self.by_inode.values_mut().filter(|socket| socket.protocol == protocol);
                sockets.for_each(|socket| socket.protocol = Protocol::Opaque);
                continue;
            };
            self.by_inode.retain(|inode, socket| {
                if socket.protocol != protocol || socket.peer == Peer::NoneYet {
                    return true;
                }
                match found.remove(inode) {
                    Some(None) => socket.peer = Peer::Inside,
                    Some(Some(outside)) if socket.peer == Peer::Unknown => {
                        holds.push(Hold::of(socket.process, outside))
                    }
                    Some(Some(_)) => {}
                    // It may be about to connect.
                    None => return socket.is_at_its_descriptor(*inode),
                }
                true
            });
        }
        self.by_inode.retain(|inode, socket| {
            let has_no_table = socket.protocol == Protocol::Opaque || socket.peer == Peer::NoneYet;
            !has_no_table || socket.is_at_its_descriptor(*inode)
        });
        let is_opaque =
            |socket: &&Socket| socket.protocol == Protocol::Opaque && socket.peer != Peer::NoneYet;
        let opaque = self.by_inode.values().find(is_opaque);
        holds.extend(
            opaque.map(|socket| Hold::of(socket.process, "has a socket whose peer cannot be determined")),
        );
        self.outside = holds.into_iter().next().map(|hold| (hold, Instant::now()));
        self.new_sockets = 0;
    }

    /// Returns the tree's TCP or UDP sockets by inode, each with a description if its peer is
    /// outside.
    fn find_ip_peers(&mut self, protocol: Protocol) -> io::Result<BTreeMap<u64, Option<String>>> {
        let is_tcp = protocol == Protocol::Tcp;
        let mut own = self.diag.ip_sockets(IpTable { is_tcp, is_v6: false }, diag::ALL_STATES)?;
        if self.has_v6 {
            own.extend(self.diag.ip_sockets(IpTable { is_tcp, is_v6: true }, diag::ALL_STATES)?);
        }
        own.retain(|socket| self.by_inode.contains_key(&socket.inode));
        let found = own.iter().map(|socket| (socket.inode, outside_ip_peer(socket, &own, is_tcp))).collect();
        if is_tcp {
            own.retain(|socket| socket.state != diag::LISTEN);
            self.connections = own;
        }
        Ok(found)
    }

    /// Like [`Self::find_ip_peers`], for Unix sockets.
    fn find_unix_peers(&mut self) -> io::Result<BTreeMap<u64, Option<String>>> {
        let all = self.diag.unix_sockets()?;
        let mut found = BTreeMap::new();
        for socket in all.iter().filter(|socket| self.by_inode.contains_key(&socket.inode)) {
            let is_outside = socket.is_open_connection && !self.by_inode.contains_key(&socket.peer);
            let describe = || {
                let peer = all.iter().find(|peer| peer.inode == socket.peer);
                let name = socket.name.as_ref().or_else(|| peer?.name.as_ref());
                format!(
                    "has a connection through {} with an outside process",
                    name.map_or("a Unix socket", String::as_str)
                )
            };
            found.insert(socket.inode, is_outside.then(describe));
        }
        Ok(found)
    }
}

/// Returns whether the kernel has data that it will deliver by itself, as when Nagle's algorithm
/// waits for a delayed acknowledgement.
fn has_delayed_data(connections: &[IpSocket]) -> bool {
    let by_addresses =
        BTreeMap::from_iter(connections.iter().map(|socket| ((socket.local, socket.remote), socket)));
    connections.iter().any(|sender| {
        let receiver = by_addresses.get(&(sender.remote, sender.local));
        receiver.is_some_and(|receiver| receiver.bytes_received < sender.bytes_due)
    })
}

/// Describes the peer of a TCP or UDP socket, if it can send data and is not among `own`.
fn outside_ip_peer(socket: &IpSocket, own: &[IpSocket], is_tcp: bool) -> Option<String> {
    let IpSocket { local, remote, state, .. } = *socket;
    if !is_tcp && remote.port() == 0 {
        return Some("has an unconnected UDP socket, which may be waiting for any host".to_owned());
    }
    let can_receive = matches!(state, diag::ESTABLISHED | diag::SYN_SENT | diag::FIN_WAIT1 | diag::FIN_WAIT2);
    let is_on_this_host = remote.ip().is_loopback() || remote.ip() == local.ip();
    let is_other_end = |other: &IpSocket| other.local == remote && other.remote == local;
    let listens_at = |other: &IpSocket, address: std::net::SocketAddr| {
        let has_address = other.local.ip() == address.ip() || other.local.ip().is_unspecified();
        other.state == diag::LISTEN && other.local.port() == address.port() && has_address
    };
    if !can_receive
        || own.iter().any(|other| is_other_end(other) || (is_on_this_host && listens_at(other, remote)))
    {
        return None;
    }
    Some(match own.iter().any(|other| listens_at(other, local)) {
        true => format!("has accepted a connection from outside on {local}"),
        false => format!("has a connection to {remote}, which is outside"),
    })
}

fn inode_of(thread: Pid, descriptor: RawFd) -> Option<u64> {
    Some(fs::metadata(descriptor_path(thread, descriptor)).ok()?.ino())
}

fn network_namespace(thread: Pid) -> Option<u64> {
    Some(fs::metadata(format!("/proc/{thread}/ns/net")).ok()?.ino())
}
