//! Tests of restarting a node whose port is in use.

use std::net::TcpListener;

use klamm_common::NodeId;
use klamm_server::{Server, ServerSettings, block_on};
use klamm_world::Fault;
use klamm_world::fault::NodeFault;

use crate::client::socket;

#[test]
fn start_fails_while_another_process_listens_on_the_port() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let port = server.brokers()[0].port;
    block_on(server.crash_node(1)).unwrap();
    let other = TcpListener::bind(("127.0.0.1", port)).unwrap();
    let expected = format!("node 1 did not start: cannot listen on 127.0.0.1:{port}: Address already in use");
    let error = block_on(server.start_node(1)).unwrap_err().to_string();
    assert!(error.starts_with(&expected), "{error}");
    let error = server.inject(Fault::Node { node: NodeId(1), fault: NodeFault::Start }).unwrap_err();
    assert!(error.to_string().contains(&expected), "{error}");
    assert!(!server.inspect(|world| world.is_up(NodeId(1))));

    drop(other);
    block_on(server.start_node(1)).unwrap();
    socket(port);
}

/// A child process has a copy of each socket between its fork and its exec.
#[cfg(target_os = "linux")]
#[test]
fn node_restarts_while_a_copy_of_its_listening_socket_is_open() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let port = server.brokers()[0].port;
    let mut copies = Vec::new();
    for entry in std::fs::read_dir("/proc/self/fd").unwrap() {
        let number = entry.unwrap().file_name().to_str().unwrap().parse().unwrap();
        // SAFETY: if another test has closed the descriptor, duplicating it only fails.
        let copy = unsafe { std::os::fd::BorrowedFd::borrow_raw(number) }.try_clone_to_owned();
        let is_on_port = |socket: &TcpListener| socket.local_addr().is_ok_and(|local| local.port() == port);
        copies.extend(copy.map(TcpListener::from).ok().filter(is_on_port));
    }
    assert!(!copies.is_empty());
    block_on(server.crash_node(1)).unwrap();
    block_on(server.start_node(1)).unwrap();
    socket(port);
}
