//! Reserves ports for programs that take seconds to start listening.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result};
use socket2::{Domain, Socket, Type};

/// Loopback ports that the system assigns to no other socket until this is dropped.
#[derive(Debug, Default)]
pub struct ReservedPorts {
    ports: BTreeSet<u16>,
    sockets: Vec<Socket>,
}

impl ReservedPorts {
    /// Returns a free port that differs from the earlier ones. Only Linux lets a program listen on
    /// a reserved port, so other systems get one that is not reserved.
    ///
    /// # Errors
    ///
    /// Fails if no socket can be bound.
    pub fn reserve(&mut self) -> Result<u16> {
        loop {
            let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
            socket.set_reuse_address(true)?;
            socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
            let port = socket.local_addr()?.as_socket().context("the socket has no IP address")?.port();
            if cfg!(target_os = "linux") {
                self.sockets.push(socket);
            }
            if self.ports.insert(port) {
                return Ok(port);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_is_not_returned_again_after_its_socket_is_closed() {
        let mut reserved = ReservedPorts::default();
        let mut ports = BTreeSet::new();
        for _ in 0..1000 {
            assert!(ports.insert(reserved.reserve().unwrap()));
            reserved.sockets.clear();
        }
    }

    #[test]
    fn reserved_ports_are_distinct_and_a_node_can_listen_on_them() {
        let mut reserved = ReservedPorts::default();
        let ports = BTreeSet::from_iter((0..500).map(|_| reserved.reserve().unwrap()));
        assert_eq!(ports.len(), 500);
        std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, *ports.first().unwrap())).unwrap();
    }
}
