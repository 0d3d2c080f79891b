//! Tests findings, their assertion, and the output of a failed test.

use std::io::Write as _;
use std::process::{Command, Stdio};

use klamm_process::findings::{FindingKind, Guarantee};
use klamm_process::{ApiKey, Error};

use crate::local_binary;
use crate::process::{is_subprocess, printed, test_subprocess};

#[test]
fn duplicate_is_found() -> Result<(), Error> {
    let cluster = local_binary::cluster().brokers(1).topic("t", 1, 1).start_blocking()?;
    let _fault = cluster.faults().on(ApiKey::Produce).nth(1).close_after()?;
    let mut produce = Command::new(klamm_tests::serve::binary().unwrap());
    produce.args(["produce", "t", "--acks", "1", "--bootstrap-server", &cluster.bootstrap_servers()]);
    let mut producer =
        produce.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    producer.stdin.take().unwrap().write_all(b"tea\n").unwrap();
    producer.wait().unwrap();
    let analysis = cluster.findings()?;
    let finding = analysis.breaking(Guarantee::ExactlyOnce).next().unwrap();
    assert_eq!((finding.kind, &finding.offsets[..]), (FindingKind::RecordDuplicated, &[0, 1][..]));
    assert_eq!(finding.fault.as_ref(), analysis.faults.first());
    // The binary accepts the name of every kind.
    cluster.assert_no_findings_except(FindingKind::ALL);
    if is_subprocess() {
        cluster.assert_no_findings();
    }
    cluster.clear_findings();
    assert!(cluster.findings()?.findings.is_empty());
    Ok(())
}

#[test]
fn failed_test_prints_its_findings() {
    let output = printed(&test_subprocess("findings::duplicate_is_found").output().unwrap());
    for expected in ["unexpected findings:", "klamm: warning[record-duplicated]: "] {
        assert!(output.contains(expected), "{output}");
    }
}
