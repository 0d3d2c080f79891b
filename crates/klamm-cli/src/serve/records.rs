//! The files of `--records`.

use klamm_server::records::file::{RecordsFile, RecordsOption};

use crate::errors::UsageError;

pub(crate) fn read(option: &RecordsOption) -> Result<RecordsFile, UsageError> {
    RecordsFile::read(option).map_err(|error| UsageError(format!("--records: {error}")))
}
