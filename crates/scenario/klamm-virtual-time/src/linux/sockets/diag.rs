//! Queries the kernel's socket tables through netlink (`sock_diag(7)`).

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::{AsRawFd as _, OwnedFd};

use nix::sys::socket::{AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket};

const SOCK_DIAG_BY_FAMILY: u16 = 20;
const HEADER_SIZE: usize = 16;
/// The largest message that the kernel sends.
const BUFFER_SIZE: usize = 32 << 10;

/// The states of a socket, which UDP and Unix sockets share with TCP.
pub(super) const ESTABLISHED: u8 = 1;
pub(super) const SYN_SENT: u8 = 2;
pub(super) const SYN_RECV: u8 = 3;
pub(super) const FIN_WAIT1: u8 = 4;
pub(super) const FIN_WAIT2: u8 = 5;
const TIME_WAIT: u8 = 6;
pub(super) const LISTEN: u8 = 10;
pub(super) const ALL_STATES: u32 = !(1 << TIME_WAIT);

const INET_DIAG_INFO: u16 = 2;
/// The offsets of the byte counts in `tcp_info`.
const RECEIVED_OFFSET: usize = 128;
const NOT_SENT_OFFSET: usize = 144;
const SENT_OFFSET: usize = 200;
const RETRANSMITTED_OFFSET: usize = 208;
/// The timer of a TCP socket with unacknowledged data.
const RETRANSMIT_TIMER: u8 = 1;
/// The timer of a TCP socket that probes a full receive window.
const PERSIST_TIMER: u8 = 4;

const UNIX_DIAG_NAME: u16 = 0;
const UNIX_DIAG_PEER: u16 = 2;
const UNIX_DIAG_SHUTDOWN: u16 = 6;
/// `UDIAG_SHOW_NAME` and `UDIAG_SHOW_PEER`.
const UNIX_ATTRIBUTES: u32 = 0b101;
const RECEIVE_SHUTDOWN: u8 = 1;

/// One of the kernel's tables of IP sockets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct IpTable {
    pub(super) is_tcp: bool,
    pub(super) is_v6: bool,
}

/// A TCP or UDP socket. An IPv4-mapped address appears as IPv4.
#[derive(Debug, Clone)]
pub(super) struct IpSocket {
    table: IpTable,
    /// The kernel's `inet_diag_sockid`.
    id: [u8; 48],
    /// Zero for a connection that has not been accepted yet, or has been closed.
    pub(super) inode: u64,
    pub(super) state: u8,
    pub(super) local: SocketAddr,
    pub(super) remote: SocketAddr,
    pub(super) is_retransmitting: bool,
    /// The number of bytes that the other end will have received without any help from a program.
    /// This and the next field are set only by [`Diag::refresh`].
    pub(super) bytes_due: u64,
    pub(super) bytes_received: u64,
}

#[derive(Debug)]
pub(super) struct UnixSocket {
    pub(super) inode: u64,
    /// Whether it is a connection on which more data can arrive.
    pub(super) is_open_connection: bool,
    /// The inode of the other end. Zero if that has not been accepted yet.
    pub(super) peer: u64,
    pub(super) name: Option<String>,
}

#[derive(Debug)]
pub(super) struct Diag {
    socket: OwnedFd,
    buffer: Vec<u8>,
}

impl Diag {
    pub(super) fn open() -> io::Result<Self> {
        let socket = socket(
            AddressFamily::Netlink,
            SockType::Raw,
            SockFlag::SOCK_CLOEXEC,
            SockProtocol::NetlinkSockDiag,
        )?;
        Ok(Self { socket, buffer: vec![0; BUFFER_SIZE] })
    }

    /// Returns the sockets whose state has its bit set in `states`.
    pub(super) fn ip_sockets(&mut self, table: IpTable, states: u32) -> io::Result<Vec<IpSocket>> {
        let mut sockets = Vec::new();
        self.query(&ip_request(table, states, &[0; 48], 0), true, |message| {
            sockets.extend(parse_ip(table, message))
        })?;
        Ok(sockets)
    }

    /// Returns the current state of a TCP socket, or `None` if it is gone.
    pub(super) fn refresh(&mut self, socket: &IpSocket) -> Option<IpSocket> {
        let (request, mut found) =
            (ip_request(socket.table, ALL_STATES, &socket.id, 1 << (INET_DIAG_INFO - 1)), None);
        self.query(&request, false, |message| found = parse_ip(socket.table, message)).ok()?;
        found
    }

    pub(super) fn unix_sockets(&mut self) -> io::Result<Vec<UnixSocket>> {
        // `unix_diag_req`: family and protocol, states, inode, attributes, cookie.
        let request = [libc::AF_UNIX as u32, ALL_STATES, 0, UNIX_ATTRIBUTES, 0, 0].map(u32::to_ne_bytes);
        let mut sockets = Vec::new();
        self.query(request.as_flattened(), true, |message| sockets.extend(parse_unix(message)))?;
        Ok(sockets)
    }

    /// Sends a request, and calls `visit` with each message of the response.
    fn query(&mut self, request: &[u8], is_dump: bool, mut visit: impl FnMut(&[u8])) -> io::Result<()> {
        let flags = libc::NLM_F_REQUEST | if is_dump { libc::NLM_F_DUMP } else { 0 };
        let mut message = ((HEADER_SIZE + request.len()) as u32).to_ne_bytes().to_vec();
        message.extend(SOCK_DIAG_BY_FAMILY.to_ne_bytes());
        message.extend((flags as u16).to_ne_bytes());
        message.extend([0; 8]);
        message.extend(request);
        send(self.socket.as_raw_fd(), &message, MsgFlags::empty())?;
        loop {
            let received = recv(self.socket.as_raw_fd(), &mut self.buffer, MsgFlags::empty())?;
            let mut rest = &self.buffer[..received];
            while let (Some(length), Some(kind)) = (u32_at(rest, 0), u16_at(rest, 4)) {
                let body = rest.get(HEADER_SIZE..length as usize).ok_or(io::ErrorKind::InvalidData)?;
                if matches!(i32::from(kind), libc::NLMSG_DONE | libc::NLMSG_ERROR) {
                    return match u32_at(body, 0).unwrap_or(0).cast_signed() {
                        0.. => Ok(()),
                        code => Err(io::Error::from_raw_os_error(-code)),
                    };
                }
                visit(body);
                rest = rest.get((length as usize).next_multiple_of(4)..).unwrap_or_default();
            }
            if !is_dump {
                return Ok(());
            }
        }
    }
}

/// Encodes an `inet_diag_req_v2`.
fn ip_request(table: IpTable, states: u32, id: &[u8; 48], extensions: u8) -> Vec<u8> {
    let family = if table.is_v6 { libc::AF_INET6 } else { libc::AF_INET };
    let protocol = if table.is_tcp { libc::IPPROTO_TCP } else { libc::IPPROTO_UDP };
    [&[family as u8, protocol as u8, extensions, 0][..], &states.to_ne_bytes(), id].concat()
}

/// Decodes an `inet_diag_msg`.
fn parse_ip(table: IpTable, message: &[u8]) -> Option<IpSocket> {
    let ([_, state, timer, retransmissions], rest) = message.split_first_chunk()?;
    let id: [u8; 48] = *rest.first_chunk()?;
    let address = |port_at: usize, ip_at: usize| {
        let ip = match table.is_v6 {
            true => Ipv6Addr::from(*id[ip_at..].first_chunk::<16>()?).to_canonical(),
            false => IpAddr::V4(Ipv4Addr::from(*id[ip_at..].first_chunk::<4>()?)),
        };
        Some(SocketAddr::new(ip, u16::from_be_bytes([id[port_at], id[port_at + 1]])))
    };
    let info = attribute(message.get(72..)?, INET_DIAG_INFO).unwrap_or_default();
    let count =
        |at: usize| info.get(at..).and_then(<[u8]>::first_chunk).copied().map_or(0, u64::from_ne_bytes);
    let sent = count(SENT_OFFSET).saturating_sub(count(RETRANSMITTED_OFFSET));
    let bytes_due = match *timer {
        // The packets are being dropped.
        _ if *retransmissions > 0 => 0,
        PERSIST_TIMER => sent,
        _ => sent + u64::from(u32_at(info, NOT_SENT_OFFSET).unwrap_or(0)),
    };
    Some(IpSocket {
        table,
        id,
        inode: u32_at(message, 68)?.into(),
        state: *state,
        local: address(0, 4)?,
        remote: address(2, 20)?,
        is_retransmitting: *timer == RETRANSMIT_TIMER && *retransmissions > 0,
        bytes_due,
        bytes_received: count(RECEIVED_OFFSET),
    })
}

/// Decodes a `unix_diag_msg`.
fn parse_unix(message: &[u8]) -> Option<UnixSocket> {
    let ([_, kind, state, _], attributes) = (message.first_chunk()?, message.get(16..)?);
    let shutdown = attribute(attributes, UNIX_DIAG_SHUTDOWN).and_then(<[u8]>::first).copied().unwrap_or(0);
    let is_connection = i32::from(*kind) != libc::SOCK_DGRAM && *state == ESTABLISHED;
    let name = attribute(attributes, UNIX_DIAG_NAME).map(String::from_utf8_lossy);
    Some(UnixSocket {
        inode: u32_at(message, 4)?.into(),
        is_open_connection: is_connection && shutdown & RECEIVE_SHUTDOWN == 0,
        peer: attribute(attributes, UNIX_DIAG_PEER).and_then(|peer| u32_at(peer, 0)).unwrap_or(0).into(),
        // An abstract name starts with NUL.
        name: name.map(|name| name.trim_end_matches('\0').replace('\0', "@")),
    })
}

/// Returns the value of a netlink attribute.
fn attribute(mut attributes: &[u8], wanted: u16) -> Option<&[u8]> {
    loop {
        let (length, kind) = (usize::from(u16_at(attributes, 0)?), u16_at(attributes, 2)?);
        let value = attributes.get(4..length)?;
        if kind == wanted {
            return Some(value);
        }
        attributes = attributes.get(length.next_multiple_of(4)..)?;
    }
}

fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_ne_bytes(*bytes.get(at..)?.first_chunk()?))
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_ne_bytes(*bytes.get(at..)?.first_chunk()?))
}
