//! Tests that a glob import leaves `#[test]` unambiguous, unless the `macros` feature is on.

use klamm_process::*;

#[test]
fn standard_test_attribute_works_after_a_glob_import() {
    assert_eq!(ProducerRecord::new("book").partition, None);
}
