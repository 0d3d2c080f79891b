//! The paths that 89630e4e added to the two crates.

#![expect(unused_imports, reason = "these paths only have to resolve")]

mod in_klamm {
    use klamm::fault::{AppliedFault, RequestFaultOptions, SentRequest};
    use klamm::vocabulary::RequestFaultOptions as _;
    use klamm::{ErrorKind, TestGuard};
}

mod in_klamm_process {
    use klamm_process::fault::{AppliedFault, SentRequest};
    use klamm_process::{ErrorKind, TestGuard};
}
