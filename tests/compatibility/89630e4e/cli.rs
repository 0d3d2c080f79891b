//! New commands, flags, accepted values, replay tokens, exit codes and `--json` fields.

use crate::support::{klamm, succeed, unpack};
use crate::transcript;

#[test]
fn serve_and_scenario_are_compatible() {
    transcript::run("cli.txt");
}

#[test]
fn explore_is_compatible() {
    transcript::run("cli-explore.txt");
}

#[test]
fn scenario_from_a_report_passes() {
    let dir = unpack();
    let scenario = succeed(&mut klamm(dir.path(), "scenario from report.html"));
    std::fs::write(dir.path().join("reduced.kdl"), scenario).unwrap();
    succeed(&mut klamm(dir.path(), "scenario run reduced.kdl"));
}
