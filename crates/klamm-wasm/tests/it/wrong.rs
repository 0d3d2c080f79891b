//! Invalid requests get an error response and have no effect.

use klamm_wasm::Engine;
use serde_json::{Value, json};

use super::{ask, done};

fn refused(engine: &mut Engine, request: &Value, why: &str) -> Value {
    let answer = ask(engine, request);
    let error = answer["error"].as_str().unwrap_or_else(|| panic!("{request}: {answer}"));
    assert!(error.contains(why), "{request}: {error}");
    answer
}

#[test]
fn what_is_no_request_is_refused() {
    let mut engine = Engine::default();
    for text in ["", "{", "\"run\"", "\u{fffd}", &"[".repeat(100_000)] {
        let answer: Value = serde_json::from_str(&engine.ask(text)).unwrap();
        assert!(answer["error"].is_string(), "{answer}");
    }
    refused(&mut engine, &json!({ "op": "dance" }), "unknown variant `dance`, expected one of `run`");
    refused(&mut engine, &json!({ "op": "play", "session": 1 }), "missing field `text`");
    refused(
        &mut engine,
        &json!({ "op": "play", "session": 1, "text": "", "txt": "" }),
        "unknown field `txt`",
    );
    refused(&mut engine, &json!({ "op": "open", "text": "", "sed": 1 }), "unknown field `sed`");
}

#[test]
fn a_session_that_is_not_there_is_refused() {
    let mut engine = Engine::default();
    for op in [json!({ "op": "look" }), json!({ "op": "trace" }), json!({ "op": "close" })] {
        let mut request = op;
        request["session"] = json!(1);
        refused(&mut engine, &request, "unknown session 1");
    }
    let session = done(&mut engine, json!({ "op": "open", "text": "" }))["session"].take();
    refused(
        &mut engine,
        &json!({ "op": "back", "session": session, "to": 1 }),
        "cannot go back to script 1: session 1 has run only 0",
    );
    done(&mut engine, json!({ "op": "close", "session": session }));
    refused(&mut engine, &json!({ "op": "look", "session": session }), "unknown session");
}

#[test]
fn mistakes_are_listed_and_nothing_is_carried_out() {
    let mut engine = Engine::default();
    let checked = done(&mut engine, json!({ "op": "check", "name": "a", "text": "scenario a\ncrahs 1" }));
    assert_eq!(checked["mistakes"][0]["line"], 2);
    assert!(checked["mistakes"][0]["help"].as_str().unwrap().contains("`crash`"));
    let right = done(&mut engine, json!({ "op": "check", "name": "a", "text": "scenario a\ncrash 1" }));
    assert_eq!(right["mistakes"], json!([]));

    let session = done(&mut engine, json!({ "op": "open", "text": "topic t" }))["session"].take();
    let before = done(&mut engine, json!({ "op": "look", "session": session }));
    let wrong = json!({ "op": "play", "session": session, "text": "crash 1\nsend nobody a" });
    let answer = refused(&mut engine, &wrong, "1 error");
    assert_eq!(
        (&answer["mistakes"][0]["line"], answer["mistakes"].as_array().unwrap().len()),
        (&json!(2), 1)
    );
    assert_eq!(done(&mut engine, json!({ "op": "look", "session": session })), before);
    refused(&mut engine, &json!({ "op": "open", "text": "topic t\nfly" }), "1 error");
    refused(
        &mut engine,
        &json!({ "op": "open", "text": "", "run": 1 }),
        "run 1 does not exist: the scenario has 1",
    );
}
