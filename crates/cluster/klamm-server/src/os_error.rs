//! Describes operating system errors, with a remedy for exhausted resources.

use std::io::{self, ErrorKind};

use crate::platform::is_too_many_open_files;

/// Returns the error's message, followed by a remedy if one is known.
pub(crate) fn explain(error: &io::Error) -> String {
    let remedy = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "free disk space, or lower the retention",
        ErrorKind::FileTooLarge => "raise the file size limit (ulimit -f), or lower log.segment.bytes",
        ErrorKind::AddrInUse => "stop the process that uses this port",
        _ if is_too_many_open_files(error) => "raise the open file limit (ulimit -n)",
        _ => return error.to_string(),
    };
    format!("{error}; {remedy}")
}
