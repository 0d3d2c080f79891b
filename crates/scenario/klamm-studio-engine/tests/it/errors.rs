//! Invalid requests get an error response and have no effect.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::{send, send_ok};

fn assert_rejected(engine: &mut Engine, request: &Value, expected: &str) -> Value {
    let response = send(engine, request);
    let error = response["error"].as_str().unwrap_or_else(|| panic!("{request}: {response}"));
    assert!(error.contains(expected), "{request}: {error}");
    response
}

#[test]
fn malformed_request_is_rejected() {
    let mut engine = Engine::default();
    for text in ["", "{", "\"run\"", "\u{fffd}", &"[".repeat(100_000)] {
        let response: Value = serde_json::from_str(&engine.handle(text)).unwrap();
        assert!(response["error"].is_string(), "{response}");
    }
    assert_rejected(&mut engine, &json!({ "op": "dance" }), "unknown variant `dance`, expected one of `run`");
    assert_rejected(&mut engine, &json!({ "op": "play", "session": 1 }), "missing field `text`");
    assert_rejected(
        &mut engine,
        &json!({ "op": "play", "session": 1, "text": "", "txt": "" }),
        "unknown field `txt`",
    );
    assert_rejected(&mut engine, &json!({ "op": "open", "text": "", "sed": 1 }), "unknown field `sed`");
}

#[test]
fn unknown_session_is_rejected() {
    let mut engine = Engine::default();
    for op in [json!({ "op": "look" }), json!({ "op": "close" })] {
        let mut request = op;
        request["session"] = json!(1);
        assert_rejected(&mut engine, &request, "unknown session 1");
    }
    let session = send_ok(&mut engine, json!({ "op": "open", "text": "" }))["session"].take();
    send_ok(&mut engine, json!({ "op": "close", "session": session }));
    assert_rejected(&mut engine, &json!({ "op": "look", "session": session }), "unknown session");
}

#[test]
fn invalid_script_lists_errors_and_runs_nothing() {
    let mut engine = Engine::default();
    let checked = send_ok(&mut engine, json!({ "op": "check", "name": "a", "text": "scenario a\ncrahs 1" }));
    assert_eq!(checked["errors"][0]["line"], 2);
    assert!(checked["errors"][0]["help"].as_str().unwrap().contains("`crash`"));
    let valid = send_ok(&mut engine, json!({ "op": "check", "name": "a", "text": "scenario a\ncrash 1" }));
    assert_eq!(valid["errors"], json!([]));

    let session = send_ok(&mut engine, json!({ "op": "open", "text": "topic t" }))["session"].take();
    let before = send_ok(&mut engine, json!({ "op": "look", "session": session }));
    let invalid = json!({ "op": "play", "session": session, "text": "crash 1\nsend nobody a" });
    let response = assert_rejected(&mut engine, &invalid, "1 error");
    assert_eq!(
        (&response["errors"][0]["line"], response["errors"].as_array().unwrap().len()),
        (&json!(2), 1)
    );
    assert_eq!(send_ok(&mut engine, json!({ "op": "look", "session": session })), before);
    assert_rejected(&mut engine, &json!({ "op": "open", "text": "topic t\nfly" }), "1 error");
    assert_rejected(
        &mut engine,
        &json!({ "op": "open", "text": "", "run": 1 }),
        "run 1 does not exist: the scenario has 1",
    );
}
