//! Replay of a fault that an exploration has found.

use crate::error::invalid_input;
use crate::{Cluster, Error};

/// # Explorations
impl Cluster {
    /// Injects the faults of a token from an exploration when their requests arrive. The test
    /// fails if they never do.
    ///
    /// # Errors
    ///
    /// Returns an error if the token is invalid.
    pub fn replay_fault(&self, token: &str) -> Result<(), Error> {
        Ok(self.server().replay_fault(token.parse().map_err(invalid_input)?)?)
    }
}
