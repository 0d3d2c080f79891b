//! The examples in the documentation, which use the binary and the Python package.

use klamm_tests::install::Transcripts;
use klamm_tests::{install, java, serve, toolchain};

#[test]
fn examples_print_what_their_pages_show() {
    if !toolchain::skip("packages/docs", &["bash", "curl", "openssl", "python3"]) {
        install::documented_examples(&serve::binary().unwrap()).unwrap();
    }
}

fn follow(guide: Transcripts, programs: &[&str]) {
    if !toolchain::skip("packages/docs", programs) {
        guide.follow(&serve::binary().unwrap()).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_of_the_exploration_guide_are_true() {
    follow(Transcripts::EXPLORE, &["python3"]);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_of_the_service_guide_are_true() {
    follow(Transcripts::EXPLORE_SERVICE, &["python3", "curl", "pg_isready"]);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_of_the_junit_guide_are_true() {
    follow(Transcripts::EXPLORE_JUNIT, &java::PROGRAMS);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_of_the_proxy_guide_are_true() {
    follow(Transcripts::PROXY, &["curl"]);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_of_the_schema_registry_guide_are_true() {
    follow(Transcripts::SCHEMA_REGISTRY, &["python3"]);
}
