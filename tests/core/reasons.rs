//! The check that the harnesses of `broker/` and `world/` run when they are dropped.

use klamm_world::World;

/// Panics if a client has received an error without a reason, unless the test has already failed.
pub(crate) fn assert_errors_have_reasons(world: &World) {
    if !std::thread::panicking() {
        assert_eq!(world.history().unexplained_errors(), [], "these errors have no reason");
    }
}
