//! Selects the klamm binary built from this repository.

use std::sync::Once;

use klamm_process::{Builder, Cluster};
use klamm_tests::serve;

/// Points `KLAMM` at the built binary and returns a cluster builder.
pub(crate) fn cluster() -> Builder {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let program = serve::binary().unwrap();
        // SAFETY: only Rust code reads the environment in this process, and it takes the same lock.
        unsafe { std::env::set_var("KLAMM", program) };
    });
    Cluster::builder()
}
