//! Compiles test binaries without optimization, while the libraries that they test keep theirs.
//!
//! Cargo's profiles apply to whole packages. Optimizing the tests of the engine's crates takes far
//! longer than it saves when they run. So Cargo calls xtask as its `RUSTC_WRAPPER`, which does not
//! affect whether Cargo considers a build to be fresh.

use std::env;
use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

/// The environment variable that makes xtask act as the wrapper.
const VARIABLE: &str = "KLAMM_XTASK_WRAPS_RUSTC";

/// Makes a Cargo command use the wrapper, unless the user has one, such as sccache.
pub(super) fn enable(cargo: &mut Command) -> std::io::Result<()> {
    if env::var_os("RUSTC_WRAPPER").is_none() {
        cargo.env("RUSTC_WRAPPER", env::current_exe()?).env(VARIABLE, "1");
    }
    Ok(())
}

/// Replaces this process with the compiler if Cargo called it as the wrapper.
///
/// # Errors
///
/// Fails if the compiler cannot be started.
pub(crate) fn exec_if_called() -> std::io::Result<()> {
    let mut arguments = env::args_os().skip(1);
    match (env::var_os(VARIABLE), arguments.next()) {
        (Some(_), Some(rustc)) => Err(Command::new(rustc).args(adjust(arguments.collect())).exec()),
        _ => Ok(()),
    }
}

fn adjust(mut arguments: Vec<OsString>) -> Vec<OsString> {
    if arguments.iter().any(|argument| argument == "--test") {
        // The last level applies.
        arguments.push("-Copt-level=0".into());
    }
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_test_binaries_lose_their_optimization() {
        let adjusted = |line: &str| adjust(line.split(' ').map(OsString::from).collect()).join(" ".as_ref());
        assert_eq!(adjusted("--test -C opt-level=1"), "--test -C opt-level=1 -Copt-level=0");
        assert_eq!(adjusted("--crate-type lib -C opt-level=1"), "--crate-type lib -C opt-level=1");
    }
}
