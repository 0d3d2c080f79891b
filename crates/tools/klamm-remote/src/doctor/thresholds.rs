//! Warning thresholds, and the KDL file that overrides them.

/// Maximum size of a thresholds file, in bytes.
const MAX_LEN: usize = 1 << 16;

macro_rules! thresholds {
    ($($(#[doc = $doc:literal])* $field:ident $name:literal $default:literal;)*) => {
        /// The limits above which a finding is reported. [`parse`](Self::parse) reads them from a
        /// file.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub struct Thresholds {
            $($(#[doc = $doc])* pub $field: u64,)*
        }

        impl Default for Thresholds {
            fn default() -> Self {
                Self { $($field: $default,)* }
            }
        }

        /// The threshold names that a file may contain.
        const NAMES: &[&str] = &[$($name),*];

        impl Thresholds {
            fn field(&mut self, name: &str) -> Option<&mut u64> {
                match name { $($name => Some(&mut self.$field),)* _ => None }
            }
        }
    };
}

thresholds! {
    /// Maximum lag of a group, in records.
    lag_records "lag-records" 10_000;
    /// Number of samples with a rebalance at which a group is reported.
    rebalances "rebalances" 2;
    /// Maximum age of an open transaction, in seconds.
    transaction_seconds "transaction-seconds" 900;
    /// Maximum time that a throttled reassignment may still need, in hours.
    reassignment_hours "reassignment-hours" 24;
    /// Maximum lag of a controller, in seconds.
    controller_seconds "controller-seconds" 10;
    /// Maximum disk usage, in percent.
    disk_percent "disk-percent" 90;
    /// Maximum percentage by which a broker's leader count may exceed the mean.
    leader_skew_percent "leader-skew-percent" 50;
    /// Leader skew of up to this many partitions is ignored.
    leader_skew_partitions "leader-skew-partitions" 10;
    /// Maximum percentage by which the size of a broker or log directory may exceed the mean.
    size_skew_percent "size-skew-percent" 100;
    /// Size skew of up to this many MiB is ignored.
    size_skew_mib "size-skew-mib" 1_024;
}

impl Thresholds {
    /// Parses a file with one name and number per line, such as `lag-records 5000`. Other
    /// thresholds keep their defaults.
    ///
    /// # Errors
    ///
    /// Returns the first error, with its line number.
    pub fn parse(text: &str) -> Result<Self, String> {
        if text.len() > MAX_LEN {
            return Err(format!("not a thresholds file: larger than {MAX_LEN} bytes"));
        }
        let line =
            |offset: usize| text.as_bytes().iter().take(offset).filter(|byte| **byte == b'\n').count() + 1;
        if let Some(offset) = text.find('{') {
            return Err(format!(
                "line {}: blocks are not allowed; a threshold is a name and a number",
                line(offset)
            ));
        }
        let document = klamm_scenario::kdl_parser::parse(text)
            .map_err(|error| format!("line {}: {}; {}", line(error.span.start), error.message, error.help))?;
        let mut thresholds = Self::default();
        for node in document.nodes() {
            let name = node.name().value();
            let error_for = |what: String| Err(format!("line {}: {what}", line(node.name().span().offset())));
            let Some(field) = thresholds.field(name) else {
                return error_for(format!(
                    "unknown threshold {name:?}; expected one of {}",
                    NAMES.join(", ")
                ));
            };
            let value = match node.entries() {
                [entry] if entry.name().is_none() => entry.value().as_integer(),
                _ => None,
            };
            let Some(value) = value.and_then(|value| u64::try_from(value).ok()) else {
                return error_for(format!(
                    "{name} requires one non-negative integer, such as {name} {field}"
                ));
            };
            *field = value;
        }
        Ok(thresholds)
    }

    /// Returns whether any broker's leader count is far above the mean.
    pub(crate) fn is_leader_skewed(&self, leader_counts: impl Iterator<Item = i64>) -> bool {
        is_skewed(leader_counts, self.leader_skew_percent, self.leader_skew_partitions as f64)
    }

    /// Returns whether any of the sizes, in bytes, is far above the mean.
    pub(crate) fn is_size_skewed(&self, sizes: impl Iterator<Item = i64>) -> bool {
        is_skewed(sizes, self.size_skew_percent, self.size_skew_mib as f64 * 1_048_576.0)
    }
}

fn is_skewed(values: impl Iterator<Item = i64>, percent: u64, above: f64) -> bool {
    let values: Vec<f64> = values.map(|value| value as f64).collect();
    let mean = values.iter().sum::<f64>() / values.len().max(1) as f64;
    let max = values.iter().copied().fold(0.0, f64::max);
    max - mean > above && max > mean * (1.0 + percent as f64 / 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_overrides_only_the_named_thresholds() {
        let read = Thresholds::parse("// ours\nlag-records 5\n\ndisk-percent 80\n").unwrap();
        assert_eq!(read, Thresholds { lag_records: 5, disk_percent: 80, ..Thresholds::default() });
        assert_eq!(Thresholds::parse("").unwrap(), Thresholds::default());
    }

    #[test]
    fn parse_errors_report_the_line() {
        let error_for = |text: &str| Thresholds::parse(text).unwrap_err();
        assert!(
            error_for("lag-records 5\nlag 7")
                .starts_with("line 2: unknown threshold \"lag\"; expected one of lag-rec")
        );
        for value in ["", "-1", "many", "1 2", "at=1", "1.5", "99999999999999999999999"] {
            let message = error_for(&format!("\n\nlag-records {value}"));
            assert!(
                message.starts_with("line 3: lag-records requires one non-negative integer"),
                "{value}: {message}"
            );
        }
        assert!(error_for("lag-records 5\n)").starts_with("line 2: "), "{}", error_for("lag-records 5\n)"));
        assert!(error_for(&"}".repeat(60_000)).starts_with("line 1: unmatched `}`"));
        assert!(error_for(&"a {".repeat(10_000)).starts_with("line 1: blocks are not allowed"));
        assert!(error_for(&"a\n".repeat(1 << 16)).starts_with("not a thresholds file: larger than"));
    }

    #[test]
    fn small_differences_are_not_skew() {
        let thresholds = Thresholds { leader_skew_partitions: 2, ..Thresholds::default() };
        assert!(!thresholds.is_leader_skewed([1, 0, 0].into_iter()));
        assert!(!thresholds.is_leader_skewed([12, 10, 9].into_iter()));
        assert!(thresholds.is_leader_skewed([12, 3, 3].into_iter()));
        assert!(!thresholds.is_leader_skewed(std::iter::empty()));
    }
}
