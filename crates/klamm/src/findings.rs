//! What happened to the clients' records, such as losses and duplicates. See [`Cluster::findings`].

use klamm_common::EventId;
use klamm_diagnosis::analyze_since;
pub use klamm_diagnosis::{
    Analysis, Cause, Departure, FailedAttempt, Finding, FindingKind, FiredFault, Guarantee, Severity,
};
use klamm_server::NoRecording;

use crate::cluster::Cluster;
use crate::{Error, ErrorKind};

/// # Findings
impl Cluster {
    /// Returns what has happened to the clients' records since the cluster started, such as lost,
    /// duplicated, skipped and redelivered ones, and the faults that fired.
    ///
    /// This replays the cluster's recording, and blocks until that is done.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no recording, because reports are explicitly disabled,
    /// the clients sent more than 32 MiB, or the data directory was not empty.
    pub fn findings(&self) -> Result<Analysis, Error> {
        analysis(&self.server().recording(), self.server().findings_start())
    }

    /// Omits the findings and faults so far from later results. [`Cluster::for_test`] does this
    /// before each test on a shared cluster.
    pub fn clear_findings(&self) {
        self.server().clear_findings();
    }

    /// Asserts that no finding is a warning or an error.
    ///
    /// ```
    /// # fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    /// // Run the code under test.
    /// cluster.assert_no_findings();
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Panics
    ///
    /// Panics if there is such a finding, or if the findings are incomplete or unavailable.
    #[track_caller]
    pub fn assert_no_findings(&self) {
        self.assert_no_findings_except(&[]);
    }

    /// Like [`Cluster::assert_no_findings`], but ignores the `allowed` kinds.
    #[track_caller]
    pub fn assert_no_findings_except(&self, allowed: &[FindingKind]) {
        match self.findings().map(|analysis| analysis.violations(allowed)) {
            Ok(None) => {}
            Ok(Some(violations)) => panic!("unexpected findings:\n{violations}"),
            Err(error) => panic!("{error}"),
        }
    }
}

pub(crate) fn analysis(recording: &Result<Vec<u8>, NoRecording>, since: EventId) -> Result<Analysis, Error> {
    let reason = match recording.as_deref().map(|recording| analyze_since(recording, since)) {
        Ok(Ok(analysis)) => return Ok(analysis),
        Ok(Err(error)) => error.to_string(),
        Err(reason @ NoRecording::Off) => format!("{reason}; remove report(false), and unset KLAMM_REPORT"),
        Err(reason @ NoRecording::TooLarge) => {
            format!("{reason}; use record(FILE), and run klamm findings FILE")
        }
        Err(reason) => reason.to_string(),
    };
    Err(Error::new(ErrorKind::Unavailable, format!("findings are unavailable: {reason}")))
}
