//! Checks the studio's cluster view: in-flight messages, metrics, partitions, groups, and two
//! branches side by side.

use klamm_tests::{browser, engine, studio, toolchain};

#[test]
fn studio_shows_cluster_activity() {
    if toolchain::skip("stage", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    assert_eq!(browser::test_cluster_view(&page).unwrap(), "OK");
}
