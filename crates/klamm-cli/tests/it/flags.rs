//! Tests of option names and the duration syntax.

use crate::process::{KlammProcess, klamm, klamm_ok};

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
