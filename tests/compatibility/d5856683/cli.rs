//! Subcommands, flags, accepted values, exit codes and `--json` output.

use crate::transcript;

#[test]
fn serve_and_proxy_are_compatible() {
    transcript::run("cli-serve.txt");
}

#[test]
fn client_commands_are_compatible() {
    transcript::run("cli-clients.txt");
}

#[test]
fn trace_and_scenario_commands_are_compatible() {
    transcript::run("cli-files.txt");
}

#[test]
fn sim_is_compatible() {
    transcript::run("cli-sim.txt");
}
