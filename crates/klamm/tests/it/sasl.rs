//! Tests clients that misbehave during SASL authentication, and that they do not affect a
//! well-behaved client.

use std::io::{Read, Write};

use klamm::Cluster;
use klamm_wire::messages::{ResponseKind, SaslAuthenticateRequest, SaslHandshakeRequest};
use klamm_wire::{ApiKey, ErrorCode, Request};

use crate::bad_input::{assert_closes_connection, check_good_client_unaffected};
use crate::client::Client;
use crate::cluster::leader;

/// `sasl.server.max.receive.size`
const MAX_RECEIVE_SIZE: u32 = 524_288;

/// Encodes a SaslHandshake request for PLAIN followed by a SaslAuthenticate request with `token`.
fn plain_auth_frames(client: &mut Client, token: &str) -> Vec<u8> {
    let handshake = SaslHandshakeRequest::default().with_mechanism("PLAIN".into());
    let token = SaslAuthenticateRequest::default().with_auth_bytes(token.as_bytes().to_vec().into());
    let handshake = client.frame(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let token = client.frame(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(token));
    [handshake, token].concat()
}

/// Reads both authentication responses and returns the SaslAuthenticate error code.
fn auth_result(client: &mut Client) -> i16 {
    let ResponseKind::SaslHandshake(handshake) = client.receive() else { panic!() };
    assert_eq!(handshake.error_code, 0);
    let ResponseKind::SaslAuthenticate(response) = client.receive() else { panic!() };
    response.error_code
}

/// Runs `bad`, and checks that an authenticated client works before and after.
fn with_authenticated_client(bad: impl FnOnce(&str)) {
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).user("alice", "secret").start_blocking().unwrap();
    let address = leader(&cluster, "t", 0);
    let mut alice = Client::connect(&address);
    let frames = plain_auth_frames(&mut alice, "\0alice\0secret");
    alice.stream.write_all(&frames).unwrap();
    assert_eq!(auth_result(&mut alice), 0);
    check_good_client_unaffected(&cluster, alice, || bad(&address));
}

#[test]
fn connection_with_truncated_authentication_closes_on_eof() {
    with_authenticated_client(|address| {
        let whole = plain_auth_frames(&mut Client::connect(address), "\0alice\0secret");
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
fn frame_size_is_limited_before_authentication() {
    with_authenticated_client(|address| {
        let oversized = (MAX_RECEIVE_SIZE + 1).to_be_bytes();
        assert_closes_connection(address, &oversized);
        for version in [0, 1] {
            let mut client = Client::connect(address);
            let request = SaslHandshakeRequest::default().with_mechanism("PLAIN".into());
            client.call(ApiKey::SaslHandshake, version, &Request::SaslHandshake(request));
            client.stream.write_all(&oversized).unwrap();
            assert!(client.is_closed(), "oversized token after SaslHandshake v{version}");
        }
        let mut client = Client::connect(address);
        let long = "x".repeat(MAX_RECEIVE_SIZE as usize - 100);
        let frames = plain_auth_frames(&mut client, &format!("\0alice\0{long}"));
        client.stream.write_all(&frames).unwrap();
        assert_eq!(auth_result(&mut client), ErrorCode::SaslAuthenticationFailed.code());
        assert!(client.is_closed());
    });
}

#[test]
fn concurrent_failed_authentications_do_not_block_other_clients() {
    with_authenticated_client(|address| {
        let mut guessing: Vec<_> = (0..1_000).map(|_| Client::connect(address)).collect();
        for (guess, client) in guessing.iter_mut().enumerate() {
            let frames = plain_auth_frames(client, &format!("\0alice\0{guess}"));
            client.stream.write_all(&frames).unwrap();
        }
        let mut bob = Client::connect(address);
        let frames = plain_auth_frames(&mut bob, "\0alice\0secret");
        bob.stream.write_all(&frames).unwrap();
        assert_eq!(auth_result(&mut bob), 0);
        bob.api_versions();
        for client in &mut guessing {
            assert_eq!(auth_result(client), ErrorCode::SaslAuthenticationFailed.code());
            assert!(client.is_closed());
        }
    });
}
