//! Tests clients that misbehave during SASL authentication, and that they do not affect a
//! well-behaved client.

use std::io::{Read, Write};

use klamm::Cluster;
use klamm_wire::messages::{ResponseKind, SaslAuthenticateRequest, SaslHandshakeRequest};
use klamm_wire::{ApiKey, ErrorCode, Request};

use crate::bad_input::{beside, closes};
use crate::client::Client;
use crate::cluster::leader;

/// `sasl.server.max.receive.size`
const MOST: u32 = 524_288;

/// Encodes a SaslHandshake request for PLAIN followed by a SaslAuthenticate request with `token`.
fn log_in(client: &mut Client, token: &str) -> Vec<u8> {
    let handshake = SaslHandshakeRequest::default().with_mechanism("PLAIN".into());
    let token = SaslAuthenticateRequest::default().with_auth_bytes(token.as_bytes().to_vec().into());
    let handshake = client.frame(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let token = client.frame(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(token));
    [handshake, token].concat()
}

/// Reads both authentication responses and returns the SaslAuthenticate error code.
fn outcome(client: &mut Client) -> i16 {
    let ResponseKind::SaslHandshake(chosen) = client.receive() else { panic!() };
    assert_eq!(chosen.error_code, 0);
    let ResponseKind::SaslAuthenticate(answer) = client.receive() else { panic!() };
    answer.error_code
}

/// Runs `bad`, and checks that an authenticated client works before and after.
fn beside_alice(bad: impl FnOnce(&str)) {
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).user("alice", "secret").start_blocking().unwrap();
    let address = leader(&cluster, "t", 0);
    let mut alice = Client::connect(&address);
    let login = log_in(&mut alice, "\0alice\0secret");
    alice.stream.write_all(&login).unwrap();
    assert_eq!(outcome(&mut alice), 0);
    beside(&cluster, alice, || bad(&address));
}

#[test]
fn half_a_login_ends_with_its_connection() {
    beside_alice(|address| {
        let whole = log_in(&mut Client::connect(address), "\0alice\0secret");
        for len in 0..whole.len() {
            let mut client = Client::connect(address);
            client.stream.write_all(&whole[..len]).unwrap();
            client.half_close();
            // The handshake response may arrive before the connection closes.
            client.stream.read_to_end(&mut Vec::new()).unwrap();
        }
    });
}

#[test]
fn nobody_sends_much_before_it_is_known() {
    beside_alice(|address| {
        let too_much = (MOST + 1).to_be_bytes();
        closes(address, &too_much);
        for version in [0, 1] {
            let mut client = Client::connect(address);
            let request = SaslHandshakeRequest::default().with_mechanism("PLAIN".into());
            client.ask(ApiKey::SaslHandshake, version, &Request::SaslHandshake(request));
            client.stream.write_all(&too_much).unwrap();
            assert!(client.is_closed(), "oversized token after SaslHandshake v{version}");
        }
        let mut client = Client::connect(address);
        let long = "x".repeat(MOST as usize - 100);
        let login = log_in(&mut client, &format!("\0alice\0{long}"));
        client.stream.write_all(&login).unwrap();
        assert_eq!(outcome(&mut client), ErrorCode::SaslAuthenticationFailed.code());
        assert!(client.is_closed());
    });
}

#[test]
fn a_thousand_wrong_passwords_at_once_hold_up_nobody() {
    beside_alice(|address| {
        let mut guessing: Vec<_> = (0..1_000).map(|_| Client::connect(address)).collect();
        for (guess, client) in guessing.iter_mut().enumerate() {
            let login = log_in(client, &format!("\0alice\0{guess}"));
            client.stream.write_all(&login).unwrap();
        }
        let mut bob = Client::connect(address);
        let login = log_in(&mut bob, "\0alice\0secret");
        bob.stream.write_all(&login).unwrap();
        assert_eq!(outcome(&mut bob), 0);
        bob.api_versions();
        for client in &mut guessing {
            assert_eq!(outcome(client), ErrorCode::SaslAuthenticationFailed.code());
            assert!(client.is_closed());
        }
    });
}
