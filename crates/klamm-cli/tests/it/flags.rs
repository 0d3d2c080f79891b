//! Tests of option names, their hidden aliases, and the duration syntax.

use crate::process::{KlammProcess, klamm, klamm_ok};

/// Each renamed option: the command, the name, the alias, and a value if it takes one.
const RENAMED: &[(&[&str], &str, &str, Option<&str>)] = &[
    (&["serve"], "--legacy-behavior", "--era", Some("elr=off")),
    (&["serve"], "--scenario-port", "--control", Some("0")),
    (&["sim"], "--legacy-behavior", "--era", Some("elr=off")),
    (&["sim"], "--max-shrink-runs", "--tries", Some("1")),
    (&["replay"], "--allow-truncated", "--cut-short", None),
    (&["trace"], "--allow-truncated", "--cut-short", None),
    (&["scenario", "run"], "--scenario-server", "--control", Some("127.0.0.1:1")),
    (&["scenario", "run"], "--bootstrap-server", "--bootstrap", Some("127.0.0.1:1")),
    (&["topics", "list"], "--bootstrap-server", "--bootstrap", Some("127.0.0.1:1")),
    (&["doctor"], "--bootstrap-server", "--bootstrap", Some("127.0.0.1:1")),
];

#[test]
fn old_option_names_are_accepted_but_hidden() {
    for &(command, name, alias, value) in RENAMED {
        for option in [name, alias] {
            // Arguments are parsed in order, so an unknown option fails before `--help` is reached.
            let help = klamm_ok(&[command, &[option], value.as_slice(), &["--help"]].concat(), "");
            let words: Vec<_> = help.split(|c: char| c != '-' && !c.is_alphanumeric()).collect();
            assert!(words.contains(&name) && !words.contains(&alias), "{help}");
        }
    }
}

#[test]
fn from_beginning_reads_from_the_earliest_offset() {
    let served = KlammProcess::start(&["--brokers", "1", "--topic", "t:1:1"]);
    klamm_ok(&["produce", "--bootstrap-server", served.bootstrap(), "t"], "a\nb\n");
    let consume =
        ["consume", "--bootstrap-server", served.bootstrap(), "t", "--from-beginning", "-e", "--raw"];
    assert_eq!(klamm_ok(&consume, ""), "a\nb\n");
    assert_eq!(klamm(&[&consume[..], &["--from", "latest"]].concat()).status.code(), Some(2));
}

#[test]
fn all_options_share_one_duration_syntax() {
    let output = klamm(&["trace", "unread", "--from", "2", "--to", "500us"]);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: --from 2.000000s is after --to 0.000500s\n");
    let served = KlammProcess::start(&["--brokers", "1"]);
    klamm_ok(&["lag", "--bootstrap-server", served.bootstrap(), "--for", "0", "--timeout", "30"], "");
}
