//! Runs every file under `scenarios/`.

use std::path::{Path, PathBuf};

use klamm_common::EventKind;
use klamm_scenario::{Options, parse, report::text, run};

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../scenarios")
}

fn files(folder: &Path, found: &mut Vec<(String, String)>) {
    let mut entries: Vec<_> = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    entries.sort();
    for path in entries {
        if path.is_dir() {
            files(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "kdl") {
            let text = std::fs::read_to_string(&path).unwrap();
            found.push((path.file_name().unwrap().to_string_lossy().into_owned(), text));
        }
    }
}

pub(crate) fn all() -> Vec<(String, String)> {
    let mut found = Vec::new();
    files(&folder(), &mut found);
    assert!(!found.is_empty());
    found
}

/// The events that are never triggered directly by a client or a command, and so must have a cause.
const MUST_HAVE_CAUSE: &[EventKind] = &[
    EventKind::BrokerRegistered,
    EventKind::BrokerRunning,
    EventKind::BrokerUnfenced,
    EventKind::ControllerElected,
    EventKind::VoteAnswered,
    EventKind::IsrProposed,
    EventKind::IsrRefused,
    EventKind::BecameLeader,
    EventKind::BecameFollower,
    EventKind::LogTruncated,
    EventKind::LogCompacted,
    EventKind::SegmentsDeleted,
    EventKind::TransactionMarkersSent,
];

#[test]
fn all_scenarios_pass_and_are_named_after_their_id() {
    let mut failed = String::new();
    for (name, text) in all() {
        match run(&name, &text, Options::default()) {
            Err(diagnostics) => failed.push_str(&diagnostics.render(false)),
            Ok(reports) => {
                let events = reports.iter().flat_map(|report| &report.entries).flat_map(|entry| &entry.trace);
                let mut requested_transition = None;
                for event in events.filter(|event| event.cause.is_none()) {
                    let (kind, step) = (event.kind.kind(), Some((event.at, event.node)));
                    if kind == EventKind::TransactionState {
                        requested_transition = step;
                    }
                    // A coordinator that is alone in its ISR sends markers while it handles EndTxn.
                    let is_requested =
                        kind == EventKind::TransactionMarkersSent && step == requested_transition;
                    if MUST_HAVE_CAUSE.contains(&kind) && !is_requested {
                        failed.push_str(&format!("{name}: event has no cause: {event:#}\n"));
                    }
                }
                for (api, error) in reports.iter().flat_map(|report| &report.unexplained_errors) {
                    failed
                        .push_str(&format!("{name}: {} in a {api:?} response has no reason\n", error.name()));
                }
                if !name.starts_with(&format!("{}-", reports[0].id)) {
                    failed.push_str(&format!("{name}: the name must start with {}\n", reports[0].id));
                }
                for report in reports.iter().filter(|report| !report.passed()) {
                    failed.push_str(&text::render(report, text::Style::default()));
                }
            }
        }
    }
    assert!(failed.is_empty(), "{failed}");
}

/// These scenarios expect a defect of Kafka, so they fail once it is repaired.
#[test]
fn repairs_prevent_the_defects_of_their_scenarios() {
    let files = all();
    for (id, repair) in [
        ("ISR-05", "isr.proposal"),
        ("TXN-15", "transaction.load"),
        ("TXN-16", "transaction.load"),
        ("TXN-21", "transaction.load"),
        ("TXN-22", "transaction.load"),
        ("TXN-23", "transaction.write"),
        ("TXN-24", "offset.fetch"),
        ("LOG-16", "compacted.epoch"),
        ("STO-11", "unregistered.leader"),
        ("TXN-18", "unregistered.leader"),
        ("GRP-15", "member.session"),
    ] {
        let (name, text) = files.iter().find(|(name, _)| name.starts_with(id)).unwrap();
        let passes_with = |value: bool| {
            let config = format!("\nconfig klamm.repair.{repair}=#{value}\ntopic ");
            let reports = run(name, &text.replacen("\ntopic ", &config, 1), Options::default()).unwrap();
            reports.iter().all(|report| report.passed())
        };
        assert!(passes_with(false), "{id}");
        assert!(!passes_with(true), "{id} still shows its defect");
    }
}

#[test]
fn runs_are_deterministic() {
    for (name, text) in all().into_iter().take(5) {
        let history = || {
            let reports =
                run(&name, &text, Options { seed: Some(7), vary: true, ..Options::default() }).unwrap();
            format!("{reports:?}")
        };
        assert_eq!(history(), history(), "{name}");
    }
}

/// The controller still has sessions for the previous incarnations, and admits the new ones only
/// after those expire.
#[test]
fn settle_waits_for_brokers_restarted_immediately_after_crash() {
    let file =
        "scenario \"A\"\ntopic t\nproducer p\nproduce p a\ncrash 1 2 3\nstart 1 2 3\nsettle\nproduce p b\n";
    let reports = run("a.kdl", file, Options::default()).unwrap();
    assert!(reports[0].passed(), "{}", text::render(&reports[0], text::Style::default()));
}

#[test]
fn every_scenario_round_trips_through_kdl() {
    for (name, text) in all() {
        let scenario =
            parse(&name, &text).unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)));
        let written = scenario.to_kdl();
        assert_eq!(parse(&name, &written).ok(), Some(scenario), "{name}:\n{written}");
    }
}
