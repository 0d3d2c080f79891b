//! The parts of the API that `klamm` and `klamm-process` have in common.
//!
//! Each crate has a `Cluster` of its own, so macros add the methods. A crate implements each call
//! once, as an async method with an explicit timeout, and the other forms are derived from it.

mod blocking;
mod lifecycle;
mod nodes;
mod waits;

pub use self::blocking::block_on;
pub use self::nodes::NodeAction;
pub use self::waits::DEFAULT_TIMEOUT;
