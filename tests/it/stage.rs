//! Checks the studio's cluster view: in-flight messages, metrics, partitions, groups, and two
//! branches side by side.

use klamm_tests::{browser, engine, studio, toolchain};

#[test]
fn a_cluster_is_seen_at_work() {
    if toolchain::skip("stage", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    assert_eq!(browser::watch(&page).unwrap(), "OK");
}
