//! The phrases that distinguish the errors in [`FaultError::Senseless`].
//!
//! That released variant has only a message, and a call must keep returning it. So this module
//! both writes and recognizes the phrases, and no other code depends on them.

use std::fmt::Display;

use super::FaultError;

/// A [`FaultError::Senseless`] that is about the cluster's state instead of an invalid parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultPhrase {
    /// No replica would take over a partition.
    CannotFailOver,
    /// A group or a transactional id has no coordinator.
    NoCoordinator,
    /// A partition has no leader, or its leader is not running.
    NoRunningLeader,
}

impl FaultPhrase {
    const ALL: [Self; 3] = [Self::CannotFailOver, Self::NoCoordinator, Self::NoRunningLeader];

    const fn text(self) -> &'static str {
        match self {
            Self::CannotFailOver => "cannot fail over ",
            Self::NoCoordinator => " has no coordinator: ",
            Self::NoRunningLeader => " has no running leader; ",
        }
    }

    /// Creates the error about `subject`. `detail` is the reason or the remedy.
    pub fn error(self, subject: impl Display, detail: &str) -> FaultError {
        let phrase = self.text();
        FaultError::Senseless(match self {
            Self::CannotFailOver => format!("{phrase}{subject}: {detail}"),
            Self::NoCoordinator | Self::NoRunningLeader => format!("{subject}{phrase}{detail}"),
        })
    }

    /// Returns the phrase with which an error was created, if any.
    pub fn of(error: &FaultError) -> Option<Self> {
        let FaultError::Senseless(message) = error else { return None };
        Self::ALL.into_iter().find(|phrase| message.contains(phrase.text()))
    }
}
