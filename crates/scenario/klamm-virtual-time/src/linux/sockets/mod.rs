//! Finds the connections whose other end is outside the tree.
//!
//! The supervisor notes the inode of each socket that the tree connects, listens on or accepts.
//! Before a skip, it looks the new ones up in the kernel's tables. A connection is inside if its
//! other end, or the listener that will accept it, is one of the tree's sockets too. A UDP socket
//! is often only written to, so `inputs.rs` checks whether a thread waits on it.

mod diag;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::os::fd::RawFd;
use std::os::unix::fs::MetadataExt as _;
use std::time::{Duration, Instant};
use std::{fs, io};

use libc::c_int;
use nix::unistd::{Pid, getpid};

use self::diag::{Diag, IpSocket, IpTable};
use super::blocked::Busy;
use super::clock::Time;
use super::notes::Hold;
use super::tracee::{Stopped, SystemCall, Unit, descriptor_path};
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
const DNS_PORT: u16 = 53;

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
    /// A UDP socket can receive datagrams from outside.
    Outside,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Other,
    DnsClient,
    Listener,
    /// A listener that has lowered its backlog to zero, so that connection attempts time out. This
    /// is how a broker becomes unreachable.
    UnreachableListener,
}

/// One of the tree's sockets.
#[derive(Debug)]
struct Socket {
    /// The process and the descriptor with which it was last seen.
    process: Pid,
    descriptor: RawFd,
    protocol: Protocol,
    peer: Peer,
    role: Role,
    receive_timeout: Option<Duration>,
    send_timeout: Option<Duration>,
}

impl Socket {
    fn is_at_its_descriptor(&self, inode: u64) -> bool {
        inode_of(self.process, self.descriptor) == Some(inode)
    }
}

#[derive(Debug)]
pub(super) struct Sockets {
    diag: Diag,
    ignores_udp: bool,
    network_namespace: Option<u64>,
    by_inode: BTreeMap<u64, Socket>,
    /// Whether the tree has used IPv6, whose tables are otherwise not read.
    has_v6: bool,
    /// The number of sockets that have been noted since the last lookup.
    new_sockets: usize,
    /// The inodes of the UDP sockets on which a wait prevents skipping.
    outside_udp: Vec<u64>,
    /// The hold of a connection inside the tree that the kernel has yet to establish.
    handshake: Option<Hold>,
    /// The hold that the last lookup has found, and the time of that lookup.
    outside: Option<(Hold, Instant)>,
    /// Both ends of each TCP connection inside the tree.
    connections: Vec<[IpSocket; 2]>,
    /// The virtual time after which they are checked for delayed data again.
    next_delay_check: Time,
}

impl Sockets {
    pub(super) fn new(ignores_udp: bool) -> io::Result<Self> {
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
            ignores_udp,
            outside_udp: Vec::new(),
            handshake: None,
            outside: None,
            connections: Vec::new(),
            next_delay_check: Time::ZERO,
        })
    }

    /// Notes the socket of a call that is about to run.
    pub(super) fn on_call(&mut self, process: Pid, stopped: &Stopped, call: &SystemCall) {
        let Some(socket) = self.note(process, stopped.thread, call.int(0)) else { return };
        if call.number == libc::SYS_listen {
            let is_lowered = socket.role != Role::Other && call.int(1) == 0;
            socket.role = if is_lowered { Role::UnreachableListener } else { Role::Listener };
        } else if socket.protocol == Protocol::Udp && destination_port(stopped, call) == Some(DNS_PORT) {
            (socket.role, socket.peer) = (Role::DnsClient, Peer::Unknown);
        }
        match call.number {
            libc::SYS_setsockopt => {
                let words = stopped.memory().read_words(call.arguments[3]).ok();
                let Some(timeout) = words.and_then(|words| Unit::Microseconds.decode(words)) else { return };
                let timeout = (!timeout.is_zero()).then_some(timeout);
                if TIMEOUT_OPTIONS[..2].contains(&call.int(2)) {
                    socket.receive_timeout = timeout;
                } else {
                    socket.send_timeout = timeout;
                }
            }
            libc::SYS_sendto if socket.peer == Peer::Outside => {}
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
            [Direction::Receive, Direction::Send].map(|direction| self.timeout(listener, direction));
        if let Some(socket) = self.note(process, stopped.thread, stopped.result() as RawFd) {
            [socket.receive_timeout, socket.send_timeout] = timeouts;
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
            self.by_inode.insert(
                inode,
                Socket {
                    process,
                    descriptor,
                    protocol,
                    peer: Peer::NoneYet,
                    role: Role::Other,
                    receive_timeout: None,
                    send_timeout: None,
                },
            );
        }
        self.by_inode.get_mut(&inode)
    }

    pub(super) fn timeout(&self, inode: u64, direction: Direction) -> Option<Duration> {
        let socket = self.by_inode.get(&inode)?;
        match direction {
            Direction::Receive => socket.receive_timeout,
            Direction::Send => socket.send_timeout,
        }
    }

    /// Returns the inodes of the UDP sockets on which a wait prevents skipping. Some may be closed.
    pub(super) fn outside_udp(&self) -> &[u64] {
        &self.outside_udp
    }

    /// Forgets the closed sockets of a tree that has not been idle for a long time.
    pub(super) fn limit_memory(&mut self) {
        if self.new_sockets > MAX_NEW_SOCKETS {
            self.look_up();
            // A socket may be about to connect, so the next skip needs its own lookup.
            self.new_sockets = 1;
        }
    }

    /// Returns whether a skip needs [`Self::check_peers`].
    pub(super) const fn has_unchecked_peers(&self) -> bool {
        self.new_sockets > 0 || self.outside.is_some()
    }

    /// Checks that every connection is established and inside the tree. No thread may be running.
    pub(super) fn check_peers(&mut self) -> Result<(), Hold> {
        let is_outdated = match &self.outside {
            Some((_, looked_up_at)) => looked_up_at.elapsed() >= RECHECK_INTERVAL,
            None => self.new_sockets > 0,
        };
        if is_outdated {
            self.look_up();
        }
        self.outside.as_ref().map_or(Ok(()), |(hold, _)| Err(hold.clone()))
    }

    /// Checks that a skip to `target` does not overtake data that the kernel delays.
    pub(super) fn check_delayed_data(&mut self, target: Time) -> Result<(), Busy> {
        if target < self.next_delay_check {
            return Ok(());
        }
        let mut is_delayed = false;
        self.connections.retain(|ends| {
            let [Some(first), Some(second)] = ends.each_ref().map(|end| self.diag.refresh(end)) else {
                return false;
            };
            // For example, Nagle's algorithm waits for a delayed acknowledgement.
            is_delayed |= first.bytes_received < second.bytes_due || second.bytes_received < first.bytes_due;
            true
        });
        if is_delayed { Err(Busy::Running) } else { Ok(()) }
    }

    /// Records a skip that has passed [`Self::check_delayed_data`].
    pub(super) fn on_skip(&mut self, from: Time, target: Time) {
        if target >= self.next_delay_check {
            self.next_delay_check = from + DELAYED_DATA_INTERVAL;
        }
    }

    /// Finds the peers of the sockets that have an unknown one, and forgets closed sockets.
    fn look_up(&mut self) {
        let mut holds = Vec::new();
        for protocol in [Protocol::Tcp, Protocol::Udp, Protocol::Unix] {
            let is_unknown = |socket: &Socket| socket.protocol == protocol && socket.peer == Peer::Unknown;
            let had_handshake = protocol == Protocol::Tcp && self.handshake.take().is_some();
            if !had_handshake && !self.by_inode.values().any(is_unknown) {
                continue;
            }
            let found = match protocol {
                Protocol::Unix => self.find_unix_peers(),
                // Without the table, any UDP socket may have an outside peer.
                Protocol::Udp => Ok(self.find_ip_peers(protocol).unwrap_or_default()),
                _ => self.find_ip_peers(protocol),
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
                    found if protocol == Protocol::Udp => {
                        socket.peer = Peer::Outside;
                        return found.is_some() || socket.is_at_its_descriptor(*inode);
                    }
                    Some(Some(outside)) if socket.peer == Peer::Unknown => holds.push(
                        Hold::of(socket.process, outside)
                            .with_remedy("start the other process under klamm too"),
                    ),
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
        holds.extend(self.handshake.clone());
        self.outside_udp.clear();
        for (inode, socket) in &self.by_inode {
            if socket.peer == Peer::Outside && (!self.ignores_udp || socket.role == Role::DnsClient) {
                self.outside_udp.push(*inode);
            }
        }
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
        if is_tcp {
            self.handshake = self.find_handshake(&own);
        }
        own.retain(|socket| self.by_inode.contains_key(&socket.inode));
        let found = own.iter().map(|socket| (socket.inode, outside_ip_peer(socket, &own, is_tcp))).collect();
        if is_tcp {
            let ends = by_addresses(&own);
            self.connections.clear();
            for socket in own.iter().filter(|socket| socket.local < socket.remote) {
                if let Some(&other) = ends.get(&(socket.remote, socket.local)) {
                    self.connections.push([socket.clone(), other.clone()]);
                }
            }
        }
        Ok(found)
    }

    /// Returns a hold if one of the tree's listeners has dropped packets of a new connection,
    /// because its accept queue was full. The kernel sends them again in real time.
    fn find_handshake(&self, all: &[IpSocket]) -> Option<Hold> {
        let ends = by_addresses(all);
        for listener in all.iter().filter(|socket| socket.state == diag::LISTEN) {
            let Some(server) = self.by_inode.get(&listener.inode) else { continue };
            if server.role == Role::UnreachableListener {
                continue;
            }
            for client in all.iter().filter(|client| connects_to(client, listener)) {
                // A client is established before its server, and can even send and close.
                let is_sending = matches!(client.state, diag::SYN_SENT | diag::ESTABLISHED | diag::FIN_WAIT1);
                let other_end = ends.get(&(client.remote, client.local));
                let has_arrived = other_end.is_some_and(|end| end.state != diag::SYN_RECV);
                if is_sending && (!has_arrived || client.is_retransmitting) {
                    let predicate = format!("has overflowed its accept queue on {}", listener.local);
                    return Some(Hold::of(server.process, predicate).with_remedy("raise its listen backlog"));
                }
            }
        }
        None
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

/// Indexes sockets by their local and their remote address.
fn by_addresses(sockets: &[IpSocket]) -> BTreeMap<(SocketAddr, SocketAddr), &IpSocket> {
    sockets.iter().map(|socket| ((socket.local, socket.remote), socket)).collect()
}

fn listens_at(socket: &IpSocket, address: SocketAddr) -> bool {
    socket.state == diag::LISTEN
        && socket.local.port() == address.port()
        && (socket.local.ip() == address.ip() || socket.local.ip().is_unspecified())
}

fn connects_to(client: &IpSocket, listener: &IpSocket) -> bool {
    let is_on_this_host = client.remote.ip().is_loopback() || client.remote.ip() == client.local.ip();
    is_on_this_host && listens_at(listener, client.remote)
}

/// Returns the port of the IP address to which a call connects or sends.
fn destination_port(stopped: &Stopped, call: &SystemCall) -> Option<u16> {
    let address = match call.number {
        libc::SYS_connect => call.arguments[1],
        libc::SYS_sendto => call.arguments[4],
        _ => return None,
    };
    // The port follows the address family.
    let mut start = [0; 4];
    stopped.memory().read(address, &mut start).ok()?;
    Some(u16::from_be_bytes([start[2], start[3]]))
}

/// Describes the peer of a TCP or UDP socket, if it can send data and is not among `own`.
fn outside_ip_peer(socket: &IpSocket, own: &[IpSocket], is_tcp: bool) -> Option<String> {
    let IpSocket { local, remote, state, .. } = *socket;
    if !is_tcp && remote.port() == 0 {
        return Some("has an unconnected UDP socket".to_owned());
    }
    let can_receive = matches!(state, diag::ESTABLISHED | diag::SYN_SENT | diag::FIN_WAIT1 | diag::FIN_WAIT2);
    let is_other_end = |other: &IpSocket| other.local == remote && other.remote == local;
    if !can_receive || own.iter().any(|other| is_other_end(other) || connects_to(socket, other)) {
        return None;
    }
    Some(match own.iter().any(|other| listens_at(other, local)) {
        true => format!("has accepted a connection from outside on {local}"),
        false => format!("has a connection to {remote}, which is outside"),
    })
}

pub(super) fn inode_of(thread: Pid, descriptor: RawFd) -> Option<u64> {
    Some(fs::metadata(descriptor_path(thread, descriptor)).ok()?.ino())
}

fn network_namespace(thread: Pid) -> Option<u64> {
    Some(fs::metadata(format!("/proc/{thread}/ns/net")).ok()?.ino())
}
