//! The `repeat` step.

use klamm_scenario::{check, check_portable};

use crate::incidents::assert_shows;
use crate::steps::assert_passes;

const HEAD: &str = "topic t replicas=\"1\"\nproducer p";

fn errors_of(lines: &str) -> String {
    check("a.kdl", &format!("scenario A\n{HEAD}\n{lines}")).unwrap_err().render(false)
}

#[test]
fn records_get_the_number_of_their_iteration() {
    assert_passes(&format!(
        "{HEAD}\nproduce p first\nrepeat 2 {{\nsend p a r0..r1\nawait p first a r1\n\
         expect {{ result p a error=NONE; }}\nproduce p count=1 prefix=n\n}}\n\
         expect {{ log 1 first a0 r0-0 r1-0 n0 a1 r0-1 r1-1 n1; }}"
    ));
    assert!(check_portable("a.kdl", "scenario A\ntopic t\nproducer p\nrepeat 2 { produce p a; }").is_ok());
}

#[test]
fn nested_blocks_number_their_records_twice() {
    assert_passes(&format!(
        "{HEAD}\nrepeat 2 {{\nsend p a\nrepeat 2 {{ await p a; produce p b; }}\n}}\n\
         expect {{ log 1 a0 b0-0 b0-1 a1 b1-0 b1-1; }}"
    ));
}

#[test]
fn each_iteration_has_its_own_named_faults() {
    assert_passes(&format!(
        "{HEAD}\nrepeat 3 {{\nfault Produce error=NOT_ENOUGH_REPLICAS as=full\n\
         produce p a error=NOT_ENOUGH_REPLICAS\nexpect {{ fired full times=1; }}\nheal full\nproduce p b\n}}\n\
         expect {{ log 1 b0..b2; }}"
    ));
}

#[test]
fn failure_names_its_iteration() {
    assert_shows(
        &format!("{HEAD}\nrepeat 5 {{\nproduce p a offset=0\n}}"),
        &["✗ produce p a offset=0  // iteration 1", "line 5: result of p a1"],
    );
}

#[test]
fn invalid_blocks_are_rejected() {
    for (lines, message) in [
        ("repeat 0 { advance 1s; }", "at least 1 iteration"),
        ("repeat 2", "has no steps"),
        ("repeat 9 { crash 1; }", "(in iteration 1)"),
        ("repeat 9223372036854775807 { advance 1s; }", "more than 100000 steps"),
        ("repeat 1000 { repeat 1000 { advance 1s; }; }", "more than 100000 steps"),
    ] {
        let errors = errors_of(lines);
        assert_eq!(errors.matches(message).count(), 1, "{errors}");
    }
}
