//! The course, free play and branches in a browser, with the binary as their engine.

use std::process::Command;

use klamm_tests::{browser, serve, studio, toolchain};

use crate::control::Api;

#[test]
fn binary_serves_the_course_and_free_play() {
    if !toolchain::skip("course", &browser::PROGRAMS) {
        assert_eq!(browser::test_served_course(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
fn lessons_and_free_play_keep_the_choices_of_their_user() {
    if !toolchain::skip("course", &browser::PROGRAMS) {
        assert_eq!(browser::run_in("chromium", "lessons", &[&serve::binary().unwrap()]).unwrap(), "OK");
    }
}

#[test]
fn every_chapter_can_be_completed() {
    if !toolchain::skip("course", &browser::PROGRAMS) {
        assert_eq!(browser::test_course(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
fn task_feedback_is_true_for_examples() {
    if !toolchain::skip("course", &studio::PROGRAMS) {
        studio::test_tasks(&serve::binary().unwrap(), &[]).unwrap();
    }
}

#[test]
#[ignore = "slow: tries thousands of sequences of actions"]
fn task_feedback_is_true_for_generated_sequences() {
    if !toolchain::skip("course", &studio::PROGRAMS) {
        studio::test_tasks(&serve::binary().unwrap(), &["--full"]).unwrap();
    }
}

#[test]
fn displayed_messages_explain_every_offset() {
    if !toolchain::skip("course", &studio::PROGRAMS) {
        studio::test_messages(&serve::binary().unwrap()).unwrap();
    }
}

#[test]
fn messages_can_be_played_and_exported() {
    if !toolchain::skip("course", &browser::PROGRAMS) {
        assert_eq!(browser::test_playback(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
fn interactive_session_exports_runnable_scenario() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let mine = home.path().join("mine.kdl");
    assert_eq!(browser::test_studio(&serve::binary().unwrap(), &mine).unwrap(), "OK");
    let mut klamm = Command::new(serve::binary().unwrap());
    let output = klamm.args(["scenario", "run"]).arg(&mine).output().unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{stdout}{}", String::from_utf8_lossy(&output.stderr));
    assert!(
        stdout.contains("crash 1") && stdout.contains("shop: \"<i>late</i>\" failed with DISCONNECTED"),
        "{stdout}"
    );
}

#[test]
fn studio_shows_cluster_activity() {
    if toolchain::skip("stage", &browser::PROGRAMS) {
        return;
    }
    assert_eq!(browser::test_cluster_view(&serve::binary().unwrap()).unwrap(), "OK");
}

#[test]
fn studio_shows_traffic_and_leaders_over_time() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    assert_eq!(browser::test_living_cluster(&serve::binary().unwrap()).unwrap(), "OK");
}

#[test]
fn recording_can_be_inspected_and_branched() {
    if toolchain::skip("studio", &browser::PROGRAMS) {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let recording = home.path().join("run.klamm");
    let api = Api::start(&["--record", recording.to_str().unwrap()]);
    api.run_steps("create-topic orders replicas=\"1,2,3\"");
    // Advance first: a broker that does not know the topic yet returns an error, which the web UI
    // would show first.
    api.run_steps("advance 1s\nproducer p acks=all\nproduce p a b\nadvance 1s\ncrash 1\nadvance 20s");
    assert!(api.serve.stop().unwrap().success());
    assert_eq!(browser::test_recording_view(&serve::binary().unwrap(), &recording).unwrap(), "OK");
}
