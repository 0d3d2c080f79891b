//! Reserves ports for programs that take seconds to start listening.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result};
use socket2::{Domain, Socket, Type};

/// Loopback ports that the system assigns to no other socket until this is dropped.
#[derive(Debug, Default)]
pub struct ReservedPorts {
    sockets: Vec<Socket>,
}

impl ReservedPorts {
    /// Returns a free port. Only Linux lets a program listen on a reserved port, so other systems
    /// get one that is not reserved.
    ///
    /// # Errors
    ///
    /// Fails if no socket can be bound.
    pub fn reserve(&mut self) -> Result<u16> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.set_reuse_address(true)?;
        socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
        let port = socket.local_addr()?.as_socket().context("the socket has no IP address")?.port();
        if cfg!(target_os = "linux") {
            self.sockets.push(socket);
        }
        Ok(port)
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn reserved_ports_are_distinct_and_a_node_can_listen_on_them() {
        let mut reserved = ReservedPorts::default();
        let ports = BTreeSet::from_iter((0..500).map(|_| reserved.reserve().unwrap()));
        assert_eq!(ports.len(), 500);
        std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, *ports.first().unwrap())).unwrap();
    }
}
