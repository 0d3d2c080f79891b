//! Replay of a fault that an exploration has found.

use crate::Error;
use crate::cluster::Cluster;

/// # Explorations
impl Cluster {
    /// Injects the faults of a token from an exploration when their requests arrive. The test
    /// fails if they never do.
    ///
    /// # Errors
    ///
    /// Returns an error if the token is invalid.
    pub fn replay_fault(&self, token: &str) -> Result<(), Error> {
        self.handle().api.post_steps("/v1/exploration/replay", token).map(drop)
    }
}
