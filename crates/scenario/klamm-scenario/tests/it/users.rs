//! Users, SASL authentication and ACLs, for cases that `scenarios/security` does not cover.

use klamm_scenario::report::json;
use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, Report, check, check_portable, run};

const HEAD: &str = "cluster brokers=1\ntopic t\nuser alice password=\"open sesame\"\n";

fn reports(lines: &str) -> Vec<Report> {
    let text = format!("scenario \"A\"\n{HEAD}{lines}\n");
    run("a.kdl", &text, Options::default())
        .unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)))
}

fn assert_passes(lines: &str) {
    let report = reports(lines).remove(0);
    assert!(report.passed(), "{}", render(&report, Style::default()));
}

#[test]
fn clients_authenticate_with_every_mechanism() {
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] {
        assert_passes(&format!(
            "producer p user=alice mechanism={mechanism}\nconsumer c user=alice mechanism={mechanism} group=g reset=earliest\n\
             consumer d user=alice mechanism={mechanism}\nproduce p a\nsubscribe c t\npoll c at-least=1 within=10s\ncommit c\n\
             consume d\nexpect {{ consumed c a; consumed d a; committed g t-0 1; happened ClientLoggedIn \"User:alice with {mechanism}\"; }}"
        ));
    }
}

#[test]
fn authentication_failure_is_returned_by_next_poll() {
    assert_passes(
        "consumer c user=alice password=wrong group=g\nsubscribe c t\npoll c within=10s error=SASL_AUTHENTICATION_FAILED",
    );
}

#[test]
fn simulated_consumer_reauthenticates_before_session_expires() {
    assert_passes(
        "config connections.max.reauth.ms=10000\nproducer p\nconsumer c user=alice group=g reset=earliest\nproduce p a\n\
         subscribe c t\npoll c at-least=1 within=10s\nsend p b\npoll c at-least=1 within=10s\nadvance 1m\nsend p d\n\
         poll c at-least=1 within=10s\nexpect { member c generation=1; never LoginRefused; }",
    );
}

#[test]
fn coordinator_and_offset_lookups_report_authentication_failure() {
    assert_passes(
        "producer p user=alice password=wrong transactional-id=T\ntransaction p init error=SASL_AUTHENTICATION_FAILED\n\
         consumer c user=alice password=wrong\nlist-offsets c error=SASL_AUTHENTICATION_FAILED\n\
         consume c error=SASL_AUTHENTICATION_FAILED\n\
         share-consumer s group=work user=alice password=wrong\nshare-join s t error=SASL_AUTHENTICATION_FAILED",
    );
}

#[test]
fn reports_and_diagnostics_redact_passwords() {
    let steps = "producer p user=alice password=\"open sesame\"\nproduce p a\nalter-user alice password=\"new word\"\n\
                 producer q user=alice password=guessed\nproduce q b";
    let reports = reports(steps);
    let rendered = render(&reports[0], Style::default());
    assert!(rendered.contains("alter-user alice password=\"…\""), "{rendered}");
    let invalid = format!("scenario \"A\"\n{HEAD}{steps}\nproducer p user=alicf password=guessed x=1\n");
    let diagnostics = check("a.kdl", &invalid).unwrap_err().render(false);
    assert!(diagnostics.contains("user=alicf password="), "{diagnostics}");
    for rendered in [rendered, json::render(&reports).to_string(), diagnostics] {
        for secret in ["sesame", "new word", "guessed"] {
            assert!(!rendered.contains(secret), "{secret}: {rendered}");
        }
    }
}

#[test]
fn invalid_users_and_acls_are_rejected_before_running() {
    for (lines, expected) in [
        ("producer p user=alicf", "unknown user `alicf`; did you mean `alice`?"),
        ("delete-user bob", "unknown user `bob`; expected one of: alice"),
        ("alter-user alice", "a user requires a password; "),
        ("producer p password=x", "`password` requires SASL authentication; "),
        (
            "producer p user=alice mechanism=SCRAM-SHA-265",
            "unknown SASL mechanism `SCRAM-SHA-265`; did you mean `SCRAM-SHA-256`?",
        ),
        (
            "create-acl alow alice Read topic=t",
            "an ACL's permission must be `allow` or `deny`; did you mean `allow`?",
        ),
        (
            "create-acl allow alice Raed topic=t",
            "`Raed` is not an operation on a topic; did you mean `Read`?",
        ),
        (
            "create-acl allow alice Read transactional-id=T",
            "`Read` is not an operation on a transactional id; expected one of: All, Write, Describe, \
             TwoPhaseCommit",
        ),
        (
            "create-acl allow alice Read",
            "an ACL requires exactly one resource; use one of `topic=`, `group=`, `transactional-id=` \
             and `cluster=#true`",
        ),
        (
            "create-acl allow alice Read topic=t group=g",
            "an ACL requires exactly one resource; use one of `topic=`, `group=`, `transactional-id=` \
             and `cluster=#true`",
        ),
        (
            "delete-acl allow alice Read topic=t",
            "this ACL does not exist; specify the ACL exactly as it was created",
        ),
        (
            "advance 1s\nuser bob password=x",
            "`user` must come before the first step; use `alter-user` to set a user's password during \
             the run",
        ),
        ("grant alice", "unknown step `grant`; use `create-acl allow alice Write topic=t`"),
        ("passwd alice", "unknown step `passwd`; use `alter-user alice password=new`"),
    ] {
        let diagnostics = check("wrong.kdl", &format!("scenario \"A\"\n{HEAD}{lines}\n")).expect_err(lines);
        let diagnostic = diagnostics.iter().next().unwrap().clone();
        assert_eq!(
            format!("{}; {}", diagnostic.message, diagnostic.help.unwrap_or_default()),
            expected,
            "{lines}"
        );
    }
}

#[test]
fn authenticating_clients_are_not_portable() {
    let portable = |lines: &str| check_portable("a.kdl", &format!("scenario \"A\"\ntopic t\n{lines}\n"));
    assert!(portable("alter-user alice password=secret\nproducer p\nproduce p a").is_ok());
    let diagnostics =
        portable("alter-user alice password=secret\nproducer p user=alice\nproduce p a").unwrap_err();
    assert_eq!(
        diagnostics.iter().next().unwrap().message,
        "scenario clients can authenticate only to a klamm cluster"
    );
}
