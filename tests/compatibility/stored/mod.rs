//! Opens the files of every release with the current binary.
//!
//! `releases/COMMIT/files.tar.gz` has the files that a release wrote, and is never edited.
//! `stored.txt` alongside it describes them and checks their contents.

mod first_release;
mod scenarios;
mod support;
mod tokens;
mod transcript;

use std::fs;

use klamm_tests::releases;

use self::support::{files_with_extension, fixture, klamm_ok, unpack};

#[test]
fn files_keep_their_contents() {
    std::thread::scope(|scope| {
        for release in releases::ALL {
            let thread = std::thread::Builder::new().name(release.name.to_owned());
            thread.spawn_scoped(scope, || transcript::run(release.commit)).unwrap();
        }
    });
}

/// `klamm replay` exits with 0 only if it has compared the replay with the recorded digests.
#[test]
fn recordings_replay_with_the_same_digests() {
    // The recording of the first release has no digests.
    for release in &releases::ALL[1..] {
        let directory = unpack(release.commit);
        let mut recordings = files_with_extension(directory.path(), "rec");
        assert!(!recordings.is_empty(), "{release:?} has no recording");
        recordings.extend(files_with_extension(&fixture(release.commit, ""), "rec"));
        for recording in recordings {
            klamm_ok(directory.path(), &["replay", recording.to_str().unwrap()]);
        }
    }
}

#[test]
fn simulator_plans_violate_the_same_invariant() {
    for (commit, name) in [("d5856683", "violation.sim"), ("084698b3", "plan.sim"), ("883e5e8a", "plan.sim")]
    {
        let text = fs::read_to_string(unpack(commit).path().join(name)).unwrap();
        let file = klamm_sim::PlanFile::parse(&text).unwrap();
        assert_eq!(file.breaks.as_deref(), Some("S3"), "{commit}");
        assert_eq!(klamm_sim::run(&file.plan).violated_invariant(), Some("S3"), "{commit}");
    }
}

#[test]
fn reports_keep_their_test_and_recording() {
    const PART: &str = r#"id="part-recording">"#;
    for (commit, before_recording) in [
        ("e4c3aaea", r#""recording":""#),
        ("2462f021", PART),
        ("a6879925", PART),
        ("89630e4e", PART),
        ("883e5e8a", PART),
    ] {
        let directory = unpack(commit);
        klamm_ok(directory.path(), &["replay", "report.html"]);
        klamm_ok(directory.path(), &["view", "report.html", "--output", "out.html"]);
        let [report, output] =
            ["report.html", "out.html"].map(|name| fs::read_to_string(directory.path().join(name)).unwrap());
        let recording = report.split_once(before_recording).unwrap().1.split(['"', '<']).next().unwrap();
        for content in ["order_is_written_once", "the order was written twice", "test_orders.py", recording] {
            assert!(output.contains(content), "{commit}: the output lacks {content}");
        }
    }
}
