//! Tests of where a recording ends.

use std::fs;

use klamm_server::{Server, ServerSettings};
use klamm_wire::ApiKey;
use klamm_wire::messages::ApiVersionsRequest;
use klamm_world::Input;
use klamm_world::recording::RecordingReader;

use crate::client::{Client, socket};

const CLIENTS: usize = 100;
/// The number of repetitions, because the broker's thread races with the test's.
const ROUNDS: usize = 20;
/// A request size at which three requests make a connection count as bulk traffic.
const BULK_SIZE: usize = 32_000;

/// Starts a broker, and returns as soon as its clients have closed their sockets. Each client first
/// sends requests of about `request_size` bytes.
fn after_clients_exit(settings: ServerSettings, request_size: usize) -> Server {
    let server = Server::start(ServerSettings { brokers: 1, ..settings }).unwrap();
    let mut clients = Vec::from_iter((0..CLIENTS).map(|_| Client(socket(server.brokers()[0].port))));
    let request = ApiVersionsRequest::default().with_client_software_name("a".repeat(request_size).into());
    for client in &mut clients {
        for _ in 0..3 {
            client.send(ApiKey::ApiVersions, 3, request.clone()).unwrap();
        }
    }
    // The broker cannot handle the disconnects while its world is locked.
    server.inspect(|_| drop(clients));
    server
}

fn in_memory() -> ServerSettings {
    ServerSettings { keep_recording: true, ..ServerSettings::default() }
}

fn disconnects(recording: &[u8]) -> usize {
    let mut reader = RecordingReader::start(recording).unwrap();
    std::iter::from_fn(|| reader.next_input().unwrap())
        .filter(|(_, input)| matches!(input, Input::Disconnect { .. }))
        .count()
}

#[test]
fn file_has_the_disconnects_that_precede_the_shutdown() {
    let directory = tempfile::tempdir().unwrap();
    for round in 0..ROUNDS {
        let path = directory.path().join(round.to_string());
        let settings = ServerSettings { record: Some(path.clone()), ..ServerSettings::default() };
        drop(after_clients_exit(settings, 1));
        assert_eq!(disconnects(&fs::read(path).unwrap()), CLIENTS, "round {round}");
    }
}

#[test]
fn snapshot_has_the_disconnects_that_precede_it() {
    for round in 0..ROUNDS {
        let server = after_clients_exit(in_memory(), 1);
        assert_eq!(disconnects(&server.recording().unwrap()), CLIENTS, "round {round}");
    }
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn snapshot_has_the_disconnects_of_bulk_connections() {
    for round in 0..ROUNDS {
        let server = after_clients_exit(in_memory(), BULK_SIZE);
        assert_eq!(disconnects(&server.recording().unwrap()), CLIENTS, "round {round}");
    }
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn snapshot_has_the_disconnect_of_a_connection_that_is_moving_to_the_bulk_runtime() {
    let request = ApiVersionsRequest::default().with_client_software_name("a".repeat(BULK_SIZE).into());
    for round in 0..ROUNDS * 25 {
        let server = Server::start(ServerSettings { brokers: 1, ..in_memory() }).unwrap();
        let mut client = Client(socket(server.brokers()[0].port));
        for _ in 0..3 {
            client.send(ApiKey::ApiVersions, 3, request.clone()).unwrap();
        }
        drop(client);
        assert_eq!(disconnects(&server.recording().unwrap()), 1, "round {round}");
    }
}
