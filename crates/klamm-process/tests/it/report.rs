//! Tests the report that a failing test writes.

use klamm_process::Error;

use crate::built;
use crate::process::{alone, is_alone, said};

#[test]
fn two_orders() -> Result<(), Error> {
    let cluster = built::cluster().topic("t", 1, 3).start_blocking()?;
    cluster.run("producer p\nproduce p a b")?;
    let orders = if is_alone() { 3 } else { 2 };
    assert_eq!(cluster.partition("t", 0)?.log_end(), Some(orders), "an order is lost");
    Ok(())
}

#[test]
fn a_page_is_left_where_one_is_wanted() {
    let home = tempfile::tempdir().unwrap();
    let page = home.path().join("page.html");
    let start = r#"<script type="application/json" id="start">null</script>"#;
    std::fs::write(&page, start).unwrap();
    let mut test = alone("report::two_orders");
    test.env("KLAMM_REPORT", "1").env("KLAMM_PAGE", page).current_dir(home.path());
    let output = test.output().unwrap();
    let file = home.path().join("klamm-report/report-two_orders.html");
    let line = format!("the cluster report was written to {}", file.display());
    assert!(said(&output).contains(&line), "{}", said(&output));
    let html = std::fs::read_to_string(file).unwrap();
    assert!(html.contains("an order is lost"), "{html}");
}

#[test]
fn without_a_page_the_recording_is_left() {
    let home = tempfile::tempdir().unwrap();
    let mut test = alone("report::two_orders");
    test.env("CI", "true").env("KLAMM_PAGE", "/nowhere.html").current_dir(home.path());
    let said = said(&test.output().unwrap());
    let file = home.path().join("klamm-report/report-two_orders.klamm");
    assert!(said.contains(&format!("klamm view {}", file.display())), "{said}");
    assert!(file.exists());
}

#[test]
fn who_wants_no_report_has_none() {
    let home = tempfile::tempdir().unwrap();
    let output = alone("report::two_orders").current_dir(home.path()).output().unwrap();
    assert!(said(&output).contains("an order is lost"), "{}", said(&output));
    assert_eq!(std::fs::read_dir(home.path()).unwrap().count(), 0);
}
