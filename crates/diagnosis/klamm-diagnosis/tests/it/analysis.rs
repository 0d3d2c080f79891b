//! Summaries, incomplete recordings, and the causal chain that findings rely on.

use klamm_common::{EventId, NodeId, TraceKind};
use klamm_diagnosis::{FindingKind, Guarantee, analyze, analyze_since};
use klamm_wire::ApiKey;
use klamm_world::fault::{NodeFault, RequestAction};
use klamm_world::{Command, Fault};

use crate::harness::Harness;

/// Returns a cluster in which each of the clients has written a duplicate.
fn duplicates(clients: &[&'static str]) -> Harness {
    let mut cluster = Harness::new();
    for name in clients {
        cluster.on_next(ApiKey::Produce, RequestAction::CloseAfter);
        for _ in 0..2 {
            let client = cluster.connect(name, 1);
            cluster.produce(client, -1, &["a"]);
        }
    }
    cluster
}

#[test]
fn summary_is_bounded_and_escapes_user_text() {
    let analysis = duplicates(&["a\n\x1b[2J", "b", "c", "d", "e"]).analyze();
    let summary = analysis.summary();
    let lines: Vec<_> = summary.lines().collect();
    assert_eq!(lines.len(), 11, "{summary}");
    assert!(lines[0].starts_with("warning[record-duplicated]: a\\n\\u{1b}[2J wrote"), "{summary}");
    assert_eq!((lines[6], lines[10]), ("and 2 more; see findings()", "and 2 more faults"));
}

#[test]
fn duplicate_breaks_only_exactly_once_and_can_be_allowed() {
    let analysis = duplicates(&["shop"]).analyze();
    assert_eq!(
        [Guarantee::AtLeastOnce, Guarantee::ExactlyOnce].map(|it| analysis.breaking(it).count()),
        [0, 1]
    );
    assert!(analysis.violations(&[FindingKind::RecordLost]).is_some());
    assert_eq!(analysis.violations(&[FindingKind::RecordDuplicated]), None);
}

#[test]
fn findings_of_an_earlier_test_are_omitted() {
    let mut cluster = duplicates(&["first"]);
    let since = EventId(cluster.world.trace().recorded());
    cluster.fill(&["b"]);
    assert_eq!(analyze_since(&cluster.recording()[..], since).unwrap().summary(), "");
    cluster.command(Command::Crash(NodeId(3)));
    let summary = analyze_since(&cluster.recording()[..], since).unwrap().summary();
    assert!(summary.ends_with("broker 3 crashed") && summary.lines().count() == 1, "{summary}");
}

#[test]
fn truncated_or_diverging_recording_is_incomplete() {
    let mut cluster = Harness::new();
    let recording = cluster.recording();
    for (recording, reason) in
        [(&recording[..recording.len() - 1], "truncated"), (&cluster.recording_with_digest(1), "diverges")]
    {
        let analysis = analyze(recording).unwrap();
        assert!(analysis.violations(&[]).is_some_and(|text| text.contains(reason)), "{analysis}");
        assert!(!analysis.to_string().contains("no findings"));
    }
    assert!(analyze(&b"not a recording"[..]).is_err());
}

#[test]
fn causal_chain_of_an_election_starts_at_the_crash() {
    for expires_session in [false, true] {
        let mut cluster = Harness::new();
        cluster.command(Command::Crash(NodeId(1)));
        if expires_session {
            cluster.inject(Fault::Node { node: NodeId(1), fault: NodeFault::ExpireSession });
        }
        cluster.advance(11_000);
        let trace = cluster.world.trace();
        let elected =
            trace.events().rfind(|event| matches!(event.kind, TraceKind::BecameLeader { .. })).unwrap();
        let root = *trace.why(elected.id).last().unwrap();
        assert_eq!(
            (root.node, &root.kind),
            (
                Some(NodeId(1)),
                &TraceKind::NodeStopped { cause: klamm_common::trace::cause::StopCause::Crash }
            )
        );
    }
}

#[test]
fn asterisk_in_a_recording_of_0_6_is_no_wildcard() {
    use klamm_world::fault::{RequestAction, RequestMatch};
    use klamm_world::{Fault, FaultId, FormerRelease, Input};

    let on = RequestMatch::api(klamm_wire::ApiKey::Produce).client_id("*");
    let (id, fault) = (FaultId(0), Fault::from(on.then(RequestAction::Delay(Default::default()))));
    let former =
        Input::InjectUncorrected { release: FormerRelease::V0_6, id, fault: Box::new(fault.clone()) };
    for (input, fired) in [(former, 0), (Input::inject(id, fault), 1)] {
        let mut cluster = Harness::new();
        cluster.input(1, input);
        cluster.fill(&["a"]);
        assert_eq!(cluster.analyze().faults.len(), fired);
    }
}
