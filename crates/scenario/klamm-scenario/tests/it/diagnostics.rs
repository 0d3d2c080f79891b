//! The diagnostics for invalid scenarios.

use klamm_scenario::check;

fn rendered(text: &str) -> String {
    check("wrong.kdl", text).expect_err("the scenario is invalid").render(false)
}

#[test]
fn unknown_step_suggests_closest_keyword() {
    insta::assert_snapshot!(rendered("scenario \"A\" title=\"a\"\ncrahs 1\n"), @r#"
      × unknown step `crahs`
       ╭─[wrong.kdl:2:1]
     1 │ scenario "A" title="a"
     2 │ crahs 1
       · ──┬──
       ·   ╰── not valid here
       ╰────
      help: did you mean `crash`?
    "#);
}

#[test]
fn impossible_fault_is_rejected_before_running() {
    insta::assert_snapshot!(rendered("scenario \"A\" title=\"a\"\ncrash 1\ncrash 1\n"), @r#"
      × node 1 is already down
       ╭─[wrong.kdl:3:7]
     2 │ crash 1
     3 │ crash 1
       ·       ┬
       ·       ╰── invalid in this state
       ╰────
      help: start it first with `start 1`
    "#);
}

#[test]
fn misplaced_line_names_the_block_that_it_belongs_in() {
    for (line, help) in [
        ("partition t-0 leader=1", "`expect { partition … }`"),
        ("log 1 a", "`expect { log … }`"),
        ("partition 0 replicas=\"1,2\"", "allowed only in a `topic` block"),
        ("partition t-0 leeder=1", "in a `topic` block or in an `expect` block"),
    ] {
        let rendered = rendered(&format!("scenario \"A\"\ntopic t\n{line}\n"));
        assert!(rendered.contains(help), "{rendered}");
    }
}

#[test]
fn kdl_syntax_error_has_location() {
    let rendered = rendered("scenario \"A\" title=\n");
    assert!(rendered.contains("wrong.kdl:1:"), "{rendered}");
}

/// Returns the message and line number of the first error in a scenario with these lines.
fn first_error(lines: &str) -> (String, usize) {
    let text = format!("scenario \"A\" title=\"a\"\n{lines}\n");
    let diagnostics = check("wrong.kdl", &text).expect_err(lines);
    let diagnostic = diagnostics.iter().next().expect("the scenario is invalid");
    (diagnostic.message.clone(), 1 + text[..diagnostic.span.start].matches('\n').count())
}

#[test]
fn invalid_cluster_definition_is_rejected_before_running() {
    for (lines, message, line) in [
        ("cluster controllers=2\ncrash 1", "a cluster must have 1 or 3 controllers", 2),
        ("config min.insync.replica=2\ncrash 1", "did you mean min.insync.replicas", 2),
        ("config min.insync.replicas=soon\ncrash 1", "Invalid value soon", 2),
        ("topic t retention.msec=1\ncrash 1", "a topic has no configuration key `retention.msec`", 2),
        ("topic t retention.ms=soon\ncrash 1", "Invalid value soon", 2),
        ("topic t replication-factor=4", "between 1 and 3", 2),
        ("topic t\nalter-config t min.insync.replica=1", "a topic has no configuration key", 3),
        ("wrong-certificate 1 other-host", "the clients in a scenario file do not use TLS", 2),
        ("schema-registry-fault down=#true", "do not use a Schema Registry", 2),
        ("alter-config unclean.leader.election.enabled=#true", "a broker has no configuration key", 2),
    ] {
        let (rendered, at) = first_error(lines);
        assert!(rendered.contains(message), "{lines}: {rendered}");
        assert_eq!(at, line, "{lines}");
    }
    // A step that expects the error is valid.
    let text = "scenario \"A\"\ncreate-topic t replication-factor=4 error=INVALID_REPLICATION_FACTOR\n";
    check("right.kdl", text).expect("the scenario is valid");
}

#[test]
fn unknown_group_and_group_state_are_rejected() {
    let head = "topic t\nconsumer c group=orders\n";
    let (rendered, at) = first_error(&format!("{head}expect {{ group order state=Stable; }}"));
    assert_eq!((rendered.as_str(), at), ("no consumer is in group `order`", 4));
    assert_eq!(first_error("topic t\nforce-rebalance g").0, "no consumer is in group `g`");
    assert_eq!(
        first_error(&format!("{head}expect {{ group orders state=Stabel; }}")).0,
        "unknown group state `Stabel`"
    );
}

#[test]
fn invalid_consumer_and_producer_settings_are_rejected() {
    let error_for = |consumer: &str| first_error(&format!("topic t\nconsumer c group=g {consumer}")).0;
    assert_eq!(error_for("protocol=modern"), "unknown group protocol `modern`");
    assert_eq!(
        error_for("protocol=consumer heartbeat=1s"),
        "with the consumer protocol, `heartbeat` is set by the coordinator"
    );
    assert_eq!(
        error_for("protocol=consumer assignor=cooperative-sticky"),
        "unknown assignor `cooperative-sticky`"
    );
    assert_eq!(error_for("assignor=uniform"), "unknown assignor `uniform`");
    let member = "topic t\nconsumer m group=g\n";
    assert_eq!(
        first_error(&format!("{member}commit m t-0 generation=1")).0,
        "this commit requires an offset"
    );
    let share = "topic t\nshare-consumer s group=g\n";
    assert_eq!(first_error("topic t\nshare-consumer s").0, "a share consumer requires a group");
    assert_eq!(first_error(&format!("{share}share-poll r")).0, "unknown share consumer `r`");
    assert_eq!(
        first_error(&format!("{share}acknowledge s accepted")).0,
        "unknown acknowledgement type `accepted`"
    );
    assert_eq!(first_error("topic t\nproducer p\nwrite-epoch p 3").0, "`p` is not a transactional producer");
}

#[test]
fn past_times_and_invalid_durations_are_rejected() {
    let (rendered, at) = first_error("advance 3s\nat 5s {\n  advance 1s\n}\nat 5500ms {\n  crash 1\n}");
    assert_eq!((rendered.as_str(), at), ("at least 6s has already elapsed at this point", 6));
    assert!(first_error("advance -5s").0.contains("`-5s` is not a valid number or duration"));
    assert!(first_error("advance 99999999999999h").0.contains("not a valid number or duration"));
}

#[test]
fn record_range_must_be_ascending_and_bounded() {
    let head = "topic t\nproducer p\n";
    assert_eq!(
        first_error(&format!("{head}send p r9..r0")),
        ("the range `r9..r0` is reversed".to_owned(), 4)
    );
    assert!(first_error(&format!("{head}send p r0..r999999999")).0.contains("at most 100000"));
    // `send` and `await` expand a range to the same records.
    check("right.kdl", &format!("scenario \"A\"\n{head}send p r0..r9\nawait p r0..r9 error=NONE\n"))
        .expect("the scenario is valid");
}

#[test]
fn very_long_source_lines_are_not_shown() {
    let rendered = rendered(&format!("scenario \"A\"\nnote \"{}\"\n  crahs 1\n", "x".repeat(5_000)));
    assert!(rendered.contains("wrong.kdl:3:3: unknown step `crahs`"), "{rendered}");
    assert!(rendered.contains("did you mean `crash`?") && rendered.len() < 500, "{rendered}");
}

#[test]
fn habits_from_other_languages_get_hints() {
    let rendered = |line: &str| {
        let text = format!("scenario \"A\"\ntopic t\n{line}\n");
        let diagnostics = check("wrong.kdl", &text).expect_err(line);
        assert_eq!(diagnostics.iter().len(), 1, "{line}: {}", diagnostics.render(false));
        let diagnostic = diagnostics.iter().next().unwrap();
        assert_eq!(1 + text[..diagnostic.span.start].matches('\n').count(), 3, "{line}");
        diagnostic.help.clone().unwrap_or_default()
    };
    assert_eq!(rendered("expect { partition isr=1,2,3; }"), "use `isr=\"1,2,3\"`");
    for list in ["[1,2,3]", "[1, 2, 3]", "[\"1\", \"2\", \"3\"]"] {
        assert_eq!(rendered(&format!("expect {{ partition isr={list}; }}")), "use `isr=\"1,2,3\"`", "{list}");
    }
    assert_eq!(rendered("expect { broker 1 up=false; }"), "use `up=#false`");
    assert_eq!(rendered("# the leader dies, and nobody's \"quote\" ends"), "comments start with //");
    assert!(rendered("kill 1").starts_with("use `crash 1`"));
    assert!(rendered("sleep 5s").starts_with("use `advance 5s`"));
    // The same text is allowed in comments and strings.
    check("right.kdl", "scenario \"A\"\n// # isr=1,2,3\nnote #\"up=false\"# \"# kill\"\n")
        .expect("the scenario is valid");
}

#[test]
fn unknown_trace_event_kind_is_rejected() {
    insta::assert_snapshot!(rendered("scenario \"A\" title=\"a\"\nexpect { never LogTruncatd; }\n"), @r#"
      × unknown trace event `LogTruncatd`
       ╭─[wrong.kdl:2:16]
     1 │ scenario "A" title="a"
     2 │ expect { never LogTruncatd; }
       ·                ─────┬─────
       ·                     ╰── unknown event kind
       ╰────
      help: did you mean `LogTruncated`?
    "#);
    let expect = |line: &str| first_error(&format!("topic t\nexpect {{ {line}; }}"));
    let (rendered, at) = expect("happened \"high watermark 0 -> 1\"");
    assert_eq!((rendered.as_str(), at), ("unknown trace event `high watermark 0 -> 1`", 3));
    assert_eq!(expect("happened LogTruncated of=u-0").0, "unknown topic `u`");
    assert_eq!(expect("happened-before Appended \"0 -> 1\"").0, "`happened-before` takes exactly two events");
    assert_eq!(
        expect("happened-before Appended BecameLeader IsrChanged").0,
        "`happened-before` takes exactly two events"
    );
    assert_eq!(expect("happened-before Appended BecameLeadr").0, "unknown trace event `BecameLeadr`");
    assert_eq!(
        expect("happened-before Appended \"0 -> 1\" \"1 -> 2\" IsrChanged").0,
        "unknown trace event `1 -> 2`"
    );
}

#[test]
fn step_that_is_impossible_at_its_position_is_rejected() {
    let head = "topic t replicas=\"1,2\"\nconsumer c group=g\n";
    for (lines, message, line) in [
        ("move-leader t-0 3", "broker 3 has no replica of t-0", 4),
        ("set-isr t-0 \"1,3\"", "broker 3 has no replica of t-0", 4),
        ("disk 3 rot=5 of=t-0", "broker 3 has no replica of t-0", 4),
        ("disk 100 full=#true of=t-0", "node 100 is a controller and has no replica of t-0", 4),
        ("power-loss 2 3 {\n    keeps t-0 below=1\n}", "broker 3 has no replica of t-0", 5),
        ("expect { replica 3 log-end=0; }", "broker 3 has no replica of t-0", 4),
        ("expect {\n    log 1 2 3 a\n}", "broker 3 has no replica of t-0", 5),
        ("expect { same-logs 2 3; }", "broker 3 has no replica of t-0", 4),
        ("crash 100\nmove-leader t-0 2", "`move-leader` requires a running controller", 5),
        ("crash 100\nfence 2", "`fence` requires a running controller", 5),
        ("force-rebalance g", "group `g` has no members at this point", 4),
        ("expire-member g c", "group `g` has no members at this point", 4),
        ("move-coordinator g 2", "there is no group coordinator yet", 4),
        ("heal", "there is nothing to heal", 4),
        ("cut 1 2\nheal\nheal", "there is nothing to heal", 6),
        ("reset 1 2\nheal", "there is nothing to heal", 5),
        ("pause 1\nstop 1", "node 1 is paused and cannot shut down gracefully", 5),
        ("fault Fetch from=2 to=2 do=drop", "node 2 does not send requests to itself", 4),
        ("fault Produce topic=tt do=drop", "topic `tt` is never created", 4),
        ("expect { topic tt exists=#true; }", "topic `tt` is never created", 4),
        ("add-partitions t 1", "the partition count of topic `t` is already 1", 4),
        (
            "breakpoint b alterpartition_inflight node=100",
            "a controller never reaches the breakpoint `alterpartition_inflight`",
            4,
        ),
    ] {
        let (rendered, at) = first_error(&format!("{head}{lines}"));
        assert_eq!((rendered.as_str(), at), (message, line), "{lines}");
    }
    // These cannot be ruled out statically.
    for lines in [
        "topic u replication-factor=2\nmove-leader u-0 3",
        "reassign t-0 to=\"2,3\"\nmove-leader t-0 3\nexpect { replica 3 log-end=0; }",
        "expect { replica 3 of=t-0 hosted=#false; topic tt exists=#false; }",
        "pause 1\nbegin-stop 1",
        "crash 100\nstart 100\nfence 2\nheal",
        "subscribe c t\npoll c\nforce-rebalance g\nmove-coordinator g 2",
        "fault Produce topic=late do=drop\ncreate-topic late",
    ] {
        check("right.kdl", &format!("scenario \"A\"\n{head}{lines}\n")).expect(lines);
    }
}
