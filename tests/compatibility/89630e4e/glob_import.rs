//! A plain `#[test]` next to a glob import. An exported macro named `test` makes it ambiguous.
//!
//! A feature that this package does not enable may export one.

mod of_klamm {
    use klamm::*;

    #[test]
    fn test_attribute_is_the_standard_one() -> TestResult {
        assert_eq!(ProducerRecord::new("book").partition, None);
        Ok(())
    }
}

mod of_klamm_process {
    use klamm_process::*;

    #[test]
    fn test_attribute_is_the_standard_one() -> TestResult {
        assert_eq!(ProducerRecord::new("book").partition, None);
        Ok(())
    }
}
