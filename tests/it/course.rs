//! Checks the website's links and completes the course in a browser.

use klamm_tests::{browser, engine, studio, toolchain};

#[test]
fn a_learner_takes_the_course_and_reads_the_manual() {
    if toolchain::skip("course", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let site = home.path().join("a folder");
    studio::site(&page, &site).unwrap();
    assert_eq!(browser::take_course(&site).unwrap(), "OK");
}
