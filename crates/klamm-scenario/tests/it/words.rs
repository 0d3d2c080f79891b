//! Steps and expectations, for cases that no file in `scenarios/` covers.

use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, Report, check, check_portable, run};

fn reports(lines: &str) -> Vec<Report> {
    let text = format!("scenario \"A\"\n{lines}\n");
    run("a.kdl", &text, Options::default()).unwrap_or_else(|mistakes| panic!("{}", mistakes.render(false)))
}

fn held(lines: &str) -> Report {
    let report = reports(lines).remove(0);
    assert!(report.held(), "{}", render(&report, Style::default()));
    report
}

/// Returns the failure of the step that fails.
fn fails(lines: &str) -> String {
    let report = reports(lines).remove(0);
    let failures = &report.rows.last().unwrap().failures;
    assert_eq!(failures.len(), 1, "{}", render(&report, Style::default()));
    format!("{}: expected {}, actual {}", failures[0].what, failures[0].expected, failures[0].actual)
}

#[test]
fn an_offset_is_what_the_leader_says() {
    let head = "topic t\nproducer p\nconsumer c\nproduce p a b\n";
    let report = held(&format!("{head}list-offsets c t-0 offset=2"));
    assert_eq!(report.rows.last().unwrap().told, ["c looks up t-0 latest: 2"]);
    assert_eq!(
        fails(&format!("{head}list-offsets c time=earliest offset=1")),
        "offset lookup for t-0 (earliest): expected offset 1, actual offset 0"
    );
    assert_eq!(
        fails(&format!("{head}list-offsets c broker=2")),
        "offset lookup for t-0 (latest): expected NONE, actual NOT_LEADER_OR_FOLLOWER"
    );
    // The consumer gets the leader from another broker.
    held(&format!(
        "{head}consumer q request-timeout=2s\nmove-leader t-0 2\npause 1\nlist-offsets q offset=2"
    ));
}

#[test]
fn a_topic_is_asked_for_and_not_waited_for() {
    let lines = "pause 100\ncreate-topic late wait=#false\nadvance 1s\nexpect { topic late exists=#false; }\nresume 100\n\
                 expect-eventually within=5s { topic late exists=#true; }";
    held(lines);
}

#[test]
fn a_commit_is_asked_for_and_not_waited_for() {
    for generation in ["", "generation=1"] {
        let lines = format!(
            "topic t\ntopic u\nconsumer m group=g\nsubscribe m t\npoll m within=5s\n\
             fault OffsetCommit nth=1 delay=3s as=late\ncommit m t-0 offset=3 {generation} wait=#false\n\
             advance 1s\nexpect {{ committed g t-0; }}\nexpect-eventually within=3s {{ committed g t-0 3; }}"
        );
        held(&lines);
    }
}

#[test]
fn a_load_goes_on_while_steps_do() {
    let report = held(
        "topic t\nproducer p\nload p every=10ms during=1s prefix=x\nadvance 10s\nend-load p\n\
         expect { load p at-least=100 failed=0 lost=0; partition log-end=100; }",
    );
    let told: Vec<_> = report.rows.iter().flat_map(|row| &row.told).collect();
    assert_eq!(told, ["p's load: 1 NONE", "p's load: 99 NONE"]);
}

#[test]
fn what_a_load_loses_is_counted() {
    let lost = fails(
        "config unclean.leader.election.enable=#true\ntopic t replicas=\"1,2\"\nproducer p acks=1\ncut 1 2\nload p every=100ms during=1s\n\
         advance 15s\nend-load p\nexpect-eventually within=1m { partition isr=1; }\ncrash 1\n\
         expect-eventually within=1m { partition leader=2; }\nexpect { load p lost=0; }",
    );
    assert_eq!(lost, "p's load: expected acknowledged and lost 0, actual acknowledged and lost 10");
}

#[test]
fn a_load_that_nobody_answers_has_a_bound() {
    let report = held(
        "topic t\nproducer p retries=1000 delivery-timeout=60s\nproduce p a\npause 1 2 3\nload p every=1ms during=30s\nadvance 40s\n\
         resume 1 2 3\nend-load p\nexpect { load p at-least=100 failed=0; }",
    );
    assert!(report.held());
}

#[test]
fn an_event_that_never_happened_is_told_with_those_that_nearly_did() {
    let lines =
        "topic t\nproducer p\nproduce p a\nexpect { happened HighWatermarkMoved \"0 -> 2\" of=t-0 node=1; }";
    let told = fails(lines);
    assert!(
        told.contains("0 times; similar events:\n+0.000s [1] HighWatermarkMoved: t-0 high watermark 0 -> 1"),
        "{told}"
    );
    let never = fails("topic t\nexpect { happened LogTruncated; }");
    assert!(never.ends_with("actual 0 times"), "{never}");
}

#[test]
fn a_paused_broker_is_paused_and_one_that_starts_waits() {
    let report = held("topic t\npause 1\nresume 1\ncrash 3\nstart 3\nadvance 1s\nadvance 20s");
    let shown = render(&report, Style::default());
    for line in
        ["broker 1: paused\n", "broker 1: up\n", "broker 3: waiting for the controller\n", "broker 3: up\n"]
    {
        assert!(shown.contains(line), "{line}{shown}");
    }
}

#[test]
fn a_producer_numbers_its_batches_anew_after_a_gap() {
    // The first batch is dropped. The second reveals the gap, and both are resent in the next
    // epoch.
    let lines = "topic t\nproducer p retries=5 request-timeout=2s\nproduce p a offset=0\nfault Produce nth=1 do=drop\nsend p b\nsend p c\n\
                 await p b c within=20s\nexpect { log 1 \"a@0\" \"b@0\" \"c@0\"; }";
    held(lines);
}

#[test]
fn new_words_are_checked_before_anything_runs() {
    let wrong = |lines: &str| {
        let text = format!("scenario \"A\"\ntopic t\nproducer p\nconsumer c group=g\n{lines}\n");
        let mistakes = check("wrong.kdl", &text).expect_err(lines);
        let mistake = mistakes.iter().next().unwrap().clone();
        format!("{}; {}", mistake.message, mistake.help.unwrap_or_default())
    };
    for (lines, told) in [
        ("load p every=1us", "a load is limited to 1000 records per second; "),
        ("end-load p", "`p` has no background load; start one first with `load p`"),
        ("load p\nsettle", "the load of `p` is still running; stop it first with `end-load p`"),
        (
            "producer x transactional-id=X\nload x",
            "`x` is a transactional producer; use a separate producer without `transactional-id` for \
             the load",
        ),
        (
            "list-offsets c time=latset",
            "`time` must be earliest, latest, max-timestamp, or an age, such as 30s; did you mean \
             `latest`?",
        ),
        (
            "commit c t-0 offset=1 wait=#false error=NONE",
            "`error` cannot be checked with `wait=#false`; remove `wait=#false`, or check the effect \
             with a later expectation",
        ),
    ] {
        assert_eq!(wrong(lines), told, "{lines}");
    }
}

#[test]
fn a_client_can_send_a_load_and_ask_for_offsets_anywhere() {
    let portable = |expects: &str| {
        let lines = format!("load p\nlist-offsets c offset=0\nend-load p\nexpect {{ load p {expects}; }}");
        check_portable("a.kdl", &format!("scenario \"A\"\ntopic t\nproducer p\nconsumer c\n{lines}\n"))
    };
    assert!(portable("at-least=1 failed=0").is_ok());
    let mistakes = portable("lost=0").unwrap_err();
    assert_eq!(mistakes.iter().next().unwrap().message, "a client cannot observe a load's `lost`");
}
