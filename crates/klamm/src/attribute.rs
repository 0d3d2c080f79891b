//! The entry points for the code that `#[klamm::test]` generates.

use klamm_test_support::TestRunner;

use crate::{Builder, Cluster, blocking};

impl Cluster {
    #[doc(hidden)]
    pub fn __test_runner(builder: fn() -> Builder) -> TestRunner<Self> {
        TestRunner::new(
            move || start(builder()).map(blocking::Cluster::into_inner),
            |cluster| cluster.handle(),
        )
    }
}

impl blocking::Cluster {
    #[doc(hidden)]
    pub fn __test_runner(builder: fn() -> Builder) -> TestRunner<Self> {
        TestRunner::new(move || start(builder()), |cluster| cluster.handle())
    }
}

fn start(builder: Builder) -> Result<blocking::Cluster, String> {
    builder.start_blocking().map_err(|error| error.to_string())
}
