//! Uses the studio in a browser, and checks that `klamm scenario run` accepts the scenario that it
//! exports.

use std::process::Command;

use klamm_tests::{browser, engine, serve, studio, toolchain};

use crate::control::Api;

#[test]
fn its_linter_and_its_types_agree() {
    if !toolchain::skip("studio: lint", &studio::PROGRAMS) {
        studio::check().unwrap();
    }
}

#[test]
fn a_learner_predicts_breaks_goes_back_and_takes_the_text_along() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let mine = home.path().join("mine.kdl");
    assert_eq!(browser::learn(&page, &mine).unwrap(), "OK");
    let mut klamm = Command::new(serve::binary().unwrap());
    let output = klamm.args(["scenario", "run"]).arg(&mine).output().unwrap();
    let told = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{told}{}", String::from_utf8_lossy(&output.stderr));
    assert!(told.contains("crash 1") && told.contains("p <i>late</i>: DISCONNECTED"), "{told}");
}

#[test]
fn a_running_cluster_is_followed_in_its_page() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    assert_eq!(browser::follow(&serve::binary().unwrap(), &page).unwrap(), "OK");
}

#[test]
fn a_recorded_run_is_looked_at_and_goes_another_way() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    let page = studio::build(engine::TESTS).unwrap();
    let home = tempfile::tempdir().unwrap();
    let recording = home.path().join("run.klamm");
    let api = Api::start(&["--record", recording.to_str().unwrap()]);
    api.held("create-topic orders replicas=\"1,2,3\"");
    // Advance first: a broker that does not know the topic yet returns an error, which the web UI
    // would show first.
    api.held("advance 1s\nproducer p acks=all\nproduce p a b\nadvance 1s\ncrash 1\nadvance 20s");
    assert!(api.serve.stop().unwrap().success());
    assert_eq!(browser::look_back(&page, &recording).unwrap(), "OK");
}
