//! H2: a node gives the reason for each error that it returns to a client.

use klamm_wire::{ApiKey, ErrorCode};

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const H2: Invariant = Invariant {
    id: "H2",
    name: "ErrorsHaveReasons",
    statement: "the history has a reason for each error code that a client has received",
    when: When::Checkpoint,
};

pub(crate) fn scan(unexplained_errors: &[(ApiKey, ErrorCode)], report: &mut Report) {
    for (api, error) in unexplained_errors {
        report.violation(
            H2,
            &format!("{api:?}"),
            format!("a client received {} without a reason", error.name()),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    #[test]
    fn error_without_a_reason_is_a_violation() {
        assert!(violations(|report| scan(&[], report)).is_empty());
        assert_eq!(
            violations(|report| scan(&[(ApiKey::Produce, ErrorCode::MessageTooLarge)], report)),
            ["H2"]
        );
    }
}
