//! Checks the website's links and completes the course in a browser.

use klamm_tests::{browser, engine, studio, toolchain};

#[test]
fn course_and_manual_work_in_browser() {
    if toolchain::skip("course", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let site = home.path().join("a folder");
    studio::site(&page, &site).unwrap();
    assert_eq!(browser::test_course(&site).unwrap(), "OK");
}
