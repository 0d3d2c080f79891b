//! How a process has ended.

use std::{fmt, io};

/// How a command ended.
pub enum Exit {
    Code(i32),
    /// This signal terminated the command, or arrived before the command had started.
    Signal(i32),
    NotStarted(io::Error),
}

impl Exit {
    /// Returns the exit code that a POSIX shell would report.
    pub fn code(&self) -> u8 {
        let code = match self {
            Self::Code(code) => *code,
            Self::Signal(signal) => 128 + signal,
            Self::NotStarted(error) if error.kind() == io::ErrorKind::NotFound => 127,
            Self::NotStarted(_) => 126,
        };
        u8::try_from(code).unwrap_or(u8::MAX)
    }
}

/// Completes a sentence that starts with the program's name.
impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Code(code) => write!(f, "exited with code {code}"),
            Self::Signal(signal) => write!(f, "was terminated by signal {signal}"),
            Self::NotStarted(error) => match error.kind() {
                io::ErrorKind::NotFound => {
                    write!(f, "was not found; check its path and PATH, or use sh -c '...' for shell syntax")
                }
                io::ErrorKind::PermissionDenied => {
                    write!(f, "cannot be executed: permission denied; check that it is an executable file")
                }
                _ => write!(f, "cannot be executed: {error}"),
            },
        }
    }
}
