//! Tests of `klamm explore` with tests that use the control API and the Schema Registry themselves.
#![cfg(unix)]

use std::fs;

use crate::explore::{Explored, explore};

/// Shell functions. `http URL METHOD PATH [BODY]` prints a response, and fails unless its status is
/// 200. `relay` is an application that copies one record from `t` to `out`, and runs its arguments
/// in between. `start_relay` returns once the relay is waiting for its record.
const HELPERS: &str = r#"
http() {
    bash -c 'exec 3<>"/dev/tcp/127.0.0.1/${0##*:}"
        printf "%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %s\r\n\r\n%s" \
            "$1" "$2" ${#3} "$3" >&3
        response=$(cat <&3); echo "$response"; [[ $response == HTTP/1.?\ 200* ]]' "$@"
}
registry=$SCHEMA_REGISTRY_URL
unset SCHEMA_REGISTRY_URL
register() { http "$registry" POST /subjects/$1/versions '{"schema": "\"string\""}' >/dev/null; }
look_up() { http "$registry" GET /subjects/$1/versions/latest >/dev/null; }
write_input() { http "$KLAMM_HTTP_URL" POST /v1/topics/t/produce '{"records": [{"value": "a"}]}' >/dev/null; }
relay() { read -r record <&4; "$@" && echo a | "$KLAMM" produce out --acks 1 >/dev/null; }
start_relay() {
    mkfifo "$KLAMM_RUN_DIR/in"; "$KLAMM" consume t > "$KLAMM_RUN_DIR/in" &
    exec 4< "$KLAMM_RUN_DIR/in"
    until grep -q '^seen Fetch' "$KLAMM_EXPLORE_DIR"/*.journal; do :; done
}
set -e
"#;

/// Explores a script with the control API, and a registry that has the subject `old-value`.
fn explore_with(options: &[&str], script: &str) -> Explored {
    let schemas = tempfile::tempdir().unwrap();
    fs::write(schemas.path().join("old-value.avsc"), r#""string""#).unwrap();
    let cluster = ["--http=0", "--topic=out:1:3", "--schemas", schemas.path().to_str().unwrap()];
    explore(&[&cluster, options].concat(), &format!("{HELPERS}{script}"))
}

#[test]
fn test_that_asserts_on_findings_is_explored() {
    let script = r#"produce --acks 1
        findings=$(http "$KLAMM_HTTP_URL" GET /v1/findings)
        case $findings in *record-duplicated*) echo "unexpected findings"; exit 1; esac"#;
    let explored = explore_with(&["--faults=lose-response,retriable-error"], script);
    explored.assert(1, "FAILED under 1 of 2 faults");
    explored.assert(1, "Then the test failed: unexpected findings");
}

#[test]
fn registration_of_the_input_is_the_tests_but_that_of_the_output_is_not() {
    let script = "register t-value; start_relay; write_input; relay register out-value";
    let expected = ["RegisterSchema::out-value:1 application", "RegisterSchema::t-value:1 own-client"];
    for options in [&[][..], &["--ignore-client=test*"]] {
        let json = explore_with(&[options, &["--json", "--faults=registry-error"]].concat(), script).json();
        let runs = json["runs"].as_array().unwrap().iter();
        let causes = runs
            .map(|run| format!("{} {}", run["token"].as_str().unwrap(), run["caused_by"].as_str().unwrap()));
        assert_eq!(Vec::from_iter(causes), expected.map(|run| format!("registry-error@{run}")));
    }
}

#[test]
fn printed_option_excludes_only_the_tests_request_to_the_registry() {
    let explore = |options: &[&str], application: &str| {
        let options =
            [&["--faults=registry-error", "--exhaustive", "--ignore-client=test*"], options].concat();
        explore_with(&options, &format!("look_up old-value; {application}; produce"))
    };
    let retrying = "look_up old-value || look_up old-value";
    let explored = explore(&[], retrying);
    explored.assert(
        1,
        "FAILED: 1 fault caused a failure (by hitting the request to look up a version of old-value)",
    );
    let option = explored.stdout.split_whitespace().skip_while(|word| *word != "Pass");
    let option = Vec::from_iter(option.skip(1).take(2));
    assert_eq!(option, ["--ignore-client", "registry=LookUpSchema::old-value:1"]);

    explore(&option, retrying).assert(0, "PASSED under 1 fault");
    explore(&option, "look_up old-value")
        .assert(1, "responded to request 2 to look up a version of old-value");
}

#[test]
fn input_from_the_control_api_starts_a_pipeline() {
    let script = r#"start_relay; write_input; relay; "$KLAMM" consume out -e >/dev/null"#;
    let explored = explore_with(&["--faults=retriable-error"], script);
    explored.assert(0, "PASSED under 1 fault");
    explored.assert(0, "Taken for the test's own clients: the consumer klamm of out.");
}

#[test]
fn input_from_the_control_api_is_not_duplicated_by_a_failover() {
    // Under the fault, the leader crashes after only one of its followers has the input.
    let script = r#"
        if look_up old-value; then write_input; else
            set -- $("$KLAMM" topics describe t | awk 'END { gsub(",", " ", $5); print $5 }')
            leader=$1 follower=$2 cut_off=$3
            "$KLAMM" step "cut $leader $cut_off"
            write_input &
            until "$KLAMM" step "expect { replica $follower of=t-0 log-end=1; }"; do :; done >/dev/null 2>&1
            "$KLAMM" step "crash $leader" 'advance 10s'
            wait $!
        fi
        check"#;
    let explored = explore_with(&["--faults=registry-error", "--real-time"], script);
    explored.assert(0, "PASSED under");
}
