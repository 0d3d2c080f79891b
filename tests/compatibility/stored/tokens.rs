//! The replay tokens in each release's `tokens.txt`: every fault, at every API that supports it.
//!
//! `stored.txt` has the tokens that need `--service`.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use klamm_tests::serve::Serve;
use klamm_tests::{TIMEOUT, wait_until};
use serde_json::{Value, json};

use super::support::{fixture, request, start, unpack};

/// Steps that add a record to `orders-0`, and a member to the group `g`.
const MEMBER: &str = "producer p; produce p a to=orders-0; consumer m group=g reset=earliest; \
    subscribe m orders; poll m at-least=1 within=60s";
const TRANSACTION: &str =
    "producer tp transactional-id=x; transaction tp init; transaction tp begin; produce tp a to=orders-0";

/// Sends a request to the control API, and returns the body of the successful response.
fn call(server: &Serve, method: &str, path: &str, body: &str) -> Value {
    let response = request(method, &format!("{}/v1/{path}", server.http().unwrap()), body);
    let body = serde_json::from_slice(response.as_bytes()).unwrap();
    assert_eq!(response.status_code, 200, "{method} {path}: {body}");
    body
}

/// Encodes a string of the Kafka protocol.
fn string(text: &str) -> Vec<u8> {
    [&u16::try_from(text.len()).unwrap().to_be_bytes(), text.as_bytes()].concat()
}

/// Sends a JoinGroup or OffsetCommit request of the client `c` to the coordinator of `g`.
/// Exploration does not see the requests of the group members that steps declare.
fn send_group_request(server: &Serve, api: &str) {
    let group = call(server, "GET", "groups/g", "");
    let int = |value: i32| value.to_be_bytes().to_vec();
    let (key, version, fields): (u8, u8, _) = if api == "JoinGroup" {
        let protocols = [int(1), string("range"), int(0)].concat();
        (11, 4, [int(30_000), int(30_000), string(""), string("consumer"), protocols])
    } else {
        let generation = int(group["generation"].as_i64().unwrap().try_into().unwrap());
        let member = string(group["members"][0]["id"].as_str().unwrap());
        let partition = [int(0), 1_i64.to_be_bytes().to_vec(), string("")].concat();
        (8, 5, [generation, member, [int(1), string("orders")].concat(), int(1), partition])
    };
    let request = [vec![0, key, 0, version], int(0), string("c"), string("g"), fields.concat()].concat();
    let coordinator = call(server, "GET", &format!("nodes/{}", group["coordinator"]), "");
    let mut stream = TcpStream::connect(coordinator["address"].as_str().unwrap()).unwrap();
    stream.write_all(&[int(request.len().try_into().unwrap()), request].concat()).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    // A fault may close the connection instead of responding.
    let _ = stream.read_exact(&mut [0]);
}

/// Sends a request to the Schema Registry, without waiting for a response that a fault may delay.
fn send_registry_request(server: &Serve, line: &str) -> TcpStream {
    let address = server.ready()["schema_registry"].as_str().unwrap().trim_start_matches("http://");
    let body = json!({ "schema": "\"string\"" }).to_string();
    let headers =
        format!("Host: {address}\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes()).unwrap();
    stream
}

/// Sends the request that a token names. It may fail, and the result is ignored.
fn send_request(server: &Serve, api: &str) -> Option<TcpStream> {
    let steps = |steps: &str| drop(call(server, "POST", "steps", steps));
    match api {
        "Produce" => steps("producer \"shop:12345\"; produce \"shop:12345\" a to=orders-0"),
        "Fetch" => {
            send_group_request(server, "JoinGroup");
            steps("consumer c; consume c orders-0");
        }
        "JoinGroup" | "OffsetCommit" => send_group_request(server, api),
        "TxnOffsetCommit" => steps("send-offset tp orders-0 group=g offset=1 as=m retry=#false"),
        "EndTxn" => steps("transaction tp commit retry=#false"),
        "RegisterSchema" => return Some(send_registry_request(server, "POST /subjects/a%2Fb/versions")),
        "LookUpSchema" => return Some(send_registry_request(server, "POST /subjects/orders-value")),
        "FetchSchema" => return Some(send_registry_request(server, "GET /schemas/ids/1")),
        _ => panic!("unknown API {api}"),
    }
    None
}

/// Arms each token of a release, sends its requests, and waits until each of its faults has fired.
fn assert_tokens_fire(commit: &str) {
    let directory = unpack(commit);
    let server = start(
        directory.path(),
        "--schemas {dir}/schemas --topic orders:1:3 --config group.initial.rebalance.delay.ms=0 \
         --config offsets.topic.num.partitions=1 --config transaction.state.log.num.partitions=1",
    );
    for token in fs::read_to_string(fixture(commit, "tokens.txt")).unwrap().lines() {
        let apis = token.split('+').map(|fault| fault.split(['@', ':']).nth(1).unwrap());
        let setup: &[&str] = match apis.clone().next().unwrap() {
            "Fetch" | "JoinGroup" | "OffsetCommit" => &[MEMBER],
            "TxnOffsetCommit" => &[MEMBER, TRANSACTION],
            "EndTxn" => &[TRANSACTION],
            _ => &[],
        };
        for steps in setup {
            let outcome = call(&server, "POST", "steps", steps);
            assert_eq!(outcome["passed"], true, "{token}: {}", outcome["message"]);
        }
        call(&server, "POST", "exploration", &json!({ "token": token }).to_string());
        for (index, api) in apis.enumerate() {
            let _connection = send_request(&server, api);
            let fired = || call(&server, "GET", "exploration", "")["fired"].get(index).cloned();
            assert!(wait_until(TIMEOUT, fired).is_some(), "{token} did not fire");
        }
        call(&server, "POST", "reset", "");
    }
}

#[test]
fn tokens_of_e4c3aaea_fire() {
    assert_tokens_fire("e4c3aaea");
}

#[test]
fn tokens_of_0_2_0_fire() {
    assert_tokens_fire("2462f021");
}

#[test]
fn tokens_of_0_3_0_fire() {
    assert_tokens_fire("a6879925");
}

/// These releases listed their tokens for a producer, a group and a transaction. They added no
/// fault, so the other tests check that each one fires.
#[test]
fn listed_tokens_are_accepted() {
    let server = Serve::start(&["--http", "0"]).unwrap();
    for commit in ["084698b3", "883e5e8a"] {
        for token in fs::read_to_string(fixture(commit, "tokens.txt")).unwrap().lines() {
            call(&server, "POST", "exploration", &json!({ "token": token }).to_string());
        }
    }
}
