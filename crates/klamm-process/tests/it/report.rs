//! Tests the report that a failing test writes.

use klamm_process::Error;

use crate::local_binary;
use crate::process::{is_subprocess, printed, test_subprocess};

#[test]
fn two_orders() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    cluster.run("producer p\nproduce p a b")?;
    let orders = if is_subprocess() { 3 } else { 2 };
    assert_eq!(cluster.partition("t", 0)?.log_end(), Some(orders), "an order is lost");
    Ok(())
}

#[test]
fn html_report_is_written_when_enabled() {
    let home = tempfile::tempdir().unwrap();
    let page = home.path().join("page.html");
    let start = r#"<script type="application/json" id="start">null</script>"#;
    std::fs::write(&page, start).unwrap();
    let mut test = test_subprocess("report::two_orders");
    test.env("KLAMM_REPORT", "1").env("KLAMM_PAGE", page).current_dir(home.path());
    let output = test.output().unwrap();
    let file = home.path().join("klamm-report/report-two_orders.html");
    let line = format!("the cluster report was written to {}", file.display());
    assert!(printed(&output).contains(&line), "{}", printed(&output));
    let html = std::fs::read_to_string(file).unwrap();
    assert!(html.contains("an order is lost"), "{html}");
}

#[test]
fn recording_is_written_if_web_ui_is_missing() {
    let home = tempfile::tempdir().unwrap();
    let mut test = test_subprocess("report::two_orders");
    test.env("CI", "true").env("KLAMM_PAGE", "/nowhere.html").current_dir(home.path());
    let output = printed(&test.output().unwrap());
    let file = home.path().join("klamm-report/report-two_orders.klamm");
    assert!(output.contains(&format!("klamm view {}", file.display())), "{output}");
    assert!(file.exists());
}

#[test]
fn no_report_is_written_by_default() {
    let home = tempfile::tempdir().unwrap();
    let output = test_subprocess("report::two_orders").current_dir(home.path()).output().unwrap();
    assert!(printed(&output).contains("an order is lost"), "{}", printed(&output));
    assert_eq!(std::fs::read_dir(home.path()).unwrap().count(), 0);
}
