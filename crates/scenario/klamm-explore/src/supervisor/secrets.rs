//! Removes the secrets of klamm's own command line and environment from what it prints and writes.

use std::ffi::OsString;
use std::sync::LazyLock;

use klamm_common::secrets::Redactor;

pub static SECRETS: LazyLock<Redactor> = LazyLock::new(klamm_server::process_secrets);

/// Returns the words of a command without their secrets.
pub fn redact_command(words: impl IntoIterator<Item = OsString>) -> Vec<String> {
    SECRETS.command(&Vec::from_iter(words.into_iter().map(|word| word.to_string_lossy().into_owned())))
}

/// Returns the arguments after `klamm run` or `klamm explore`, without their secrets.
pub fn own_arguments() -> impl Iterator<Item = OsString> {
    redact_command(std::env::args_os().skip(2)).into_iter().map(OsString::from)
}

/// Returns a command for a shell without its secrets.
pub fn redact_script(script: &str) -> String {
    redact_command(["-c".into(), script.into()]).pop().unwrap_or_default()
}
