//! The paths that 084698b3 added to the two crates.

#![expect(unused_imports, reason = "these paths only have to resolve")]

mod in_klamm {
    use klamm::fault::OwnedFaultHandle;
    use klamm::findings::{Cause, Departure, FailedAttempt};
    use klamm::{Cause as _, Departure as _, FailedAttempt as _};
}

mod in_klamm_process {
    use klamm_process::fault::OwnedFaultHandle;
}
