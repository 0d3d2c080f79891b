//! An injected fault is the real failure.
//!
//! Each case sends one request under a real condition, with the fault injected into the cluster,
//! and with the fault injected into a proxy. The responses and the effects on the cluster must be
//! the same. The request also names a bystander, which neither the condition nor the fault affects.

mod cases;
mod fixture;
mod other_faults;
mod requests;

use std::collections::BTreeSet;

use klamm_wire::api::{APIS, ListenerType};
use klamm_wire::{Api, ApiKey, KafkaVersion};
use klamm_world::fault::RequestAction;

use self::cases::{Case, WITHOUT_RESOURCE_RESULTS, cases};
use self::fixture::{Fixture, Mode};

/// The fields that may differ in every case: free text, and times of the real clock.
const MAY_DIFFER: [&str; 5] = [
    "error_message",
    "acknowledge_error_message",
    "session_id",
    "last_timestamp",
    "transaction_start_time_ms",
];

/// The response to a case's request, and the changes of the cluster that it caused.
struct Outcome {
    response: String,
    changes: BTreeSet<String>,
}

fn run(case: &Case, version: i16, mode: Mode) -> Outcome {
    let mut fixture = Fixture::start(case.replicas, mode);
    let request = (case.request)(&mut fixture, case.api, version);
    match mode {
        Mode::Real => (case.condition)(&mut fixture),
        Mode::Injected | Mode::Proxy => drop(fixture.inject(case.fault(version))),
    }
    let before = fixture.state();
    let response = fixture.call(version, request);
    let changes = fixture.state().symmetric_difference(&before).cloned().collect();
    Outcome { response: fixture.with_topic_names(format!("{response:#?}")), changes }
}

/// Sorts the entries of pretty-printed `Debug` output, whose order Kafka does not define, and omits
/// some fields.
fn normalize<'a>(lines: &mut impl Iterator<Item = &'a str>, omitted: &[&str]) -> String {
    let mut entries = Vec::new();
    while let Some(line) = lines.next().map(str::trim).filter(|line| !line.starts_with([')', ']', '}'])) {
        let mut entry = line.to_owned();
        if line.ends_with(['(', '[', '{']) {
            entry += &format!("{};", normalize(lines, omitted));
        }
        let field = line.split(':').next().unwrap();
        if !omitted.contains(&field) && line != "unknown_tagged_fields: {}," {
            entries.push(entry);
        }
    }
    entries.sort();
    entries.join(" ")
}

/// Returns the differences between the fault and the real condition.
fn compare(case: &Case, version: i16) -> Vec<String> {
    let fault = case.fault(version);
    let real = run(case, version, Mode::Real);
    let mut differences = Vec::new();
    let shows_condition = match fault.action {
        RequestAction::Error(error) => real.response.contains(&format!("error_code: {},", error.code())),
        _ => !real.response.contains("throttle_time_ms: 0,"),
    };
    if !shows_condition {
        let response = normalize(&mut real.response.lines(), &[]);
        return vec![format!("{fault}, v{version}: the real condition has another result: {response}")];
    }
    let needs_klamm = fault.errors_after_handling || fault.on.names_coordinator_key();
    let is_proxied = !needs_klamm && case.api != ApiKey::ShareFetch;
    for mode in [Mode::Injected].into_iter().chain(is_proxied.then_some(Mode::Proxy)) {
        let mut omitted = [&MAY_DIFFER, case.may_differ].concat();
        // A proxy does not know the log start offset of a partition that it has not forwarded.
        omitted.extend((mode == Mode::Proxy && case.api == ApiKey::Produce).then_some("log_start_offset"));
        // Nor does it know the id of a topic that the request names.
        omitted.extend(
            (mode == Mode::Proxy && case.api == ApiKey::AlterShareGroupOffsets).then_some("topic_id"),
        );
        let [expected, actual] = [&real, &run(case, version, mode)]
            .map(|it| format!("{} {:?}", normalize(&mut it.response.lines(), &omitted), it.changes));
        if actual != expected {
            differences.push(format!("{fault}, v{version}\n  Real: {expected}\n  {mode:?}: {actual}"));
        }
    }
    differences
}

fn compare_all(version_of: fn(std::ops::RangeInclusive<i16>) -> Option<i16>) {
    let mut differences = Vec::new();
    for case in cases() {
        let (min, max) = Api::of(case.api).versions_in(KafkaVersion::default()).unwrap();
        let versions = min.max(*case.versions.start())..=max.min(*case.versions.end());
        differences.extend(compare(&case, version_of(versions).unwrap()));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn faults_match_real_conditions_in_oldest_versions() {
    compare_all(Iterator::min);
}

#[test]
fn faults_match_real_conditions_in_newest_versions() {
    compare_all(Iterator::max);
}

#[test]
fn each_api_has_a_case_or_no_results_for_resources() {
    let cases = cases();
    for api in APIS.iter().filter(|api| api.served && api.listeners != ListenerType::Controller) {
        let has_case = cases.iter().any(|case| case.api == api.key);
        let is_exempt = WITHOUT_RESOURCE_RESULTS.split_whitespace().any(|name| name == api.name);
        assert_ne!(has_case, is_exempt, "{}", api.name);
    }
}
