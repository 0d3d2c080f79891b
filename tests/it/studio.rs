//! The web UI: its unit tests, and the console in a browser.

use klamm_tests::{browser, serve, studio, toolchain};

#[test]
fn unit_tests_pass() {
    if !toolchain::skip("studio: unit tests", &studio::PROGRAMS) {
        studio::test().unwrap();
    }
}

#[test]
fn plain_build_has_the_console_and_reports() {
    if !toolchain::skip("studio", &browser::PROGRAMS) {
        assert_eq!(browser::test_plain_build(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
fn console_is_right_while_the_cluster_fails() {
    if !toolchain::skip("studio", &browser::PROGRAMS) {
        assert_eq!(
            browser::run_in("chromium", "console_failures", &[&serve::binary().unwrap()]).unwrap(),
            "OK"
        );
    }
}

#[test]
#[ignore = "slow: follows a long path through the web UI"]
fn console_and_a_chapter_work_in_firefox() {
    if !toolchain::skip("studio in Firefox", &browser::FIREFOX_PROGRAMS) {
        for script in ["console_failures", "chapter"] {
            assert_eq!(browser::run_in("firefox-esr", script, &[&serve::binary().unwrap()]).unwrap(), "OK");
        }
    }
}

#[test]
fn studio_follows_live_cluster() {
    if !toolchain::skip("studio", &browser::PROGRAMS) {
        assert_eq!(browser::test_live_view(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
#[ignore = "slow: follows a long path through the web UI"]
fn console_works_with_real_clients_on_secured_cluster() {
    if !toolchain::skip("studio", &browser::PROGRAMS) {
        assert_eq!(browser::test_console(&serve::binary().unwrap()).unwrap(), "OK");
    }
}

#[test]
#[ignore = "slow: follows a long path through the web UI"]
fn console_and_report_show_schemas_and_decoded_records() {
    if !toolchain::skip("studio", &browser::PROGRAMS) {
        assert_eq!(browser::test_schemas(&serve::binary().unwrap()).unwrap(), "OK");
    }
}
