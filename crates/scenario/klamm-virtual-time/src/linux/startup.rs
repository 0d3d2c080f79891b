//! Enters virtual time before `main`, for a program that starts threads before its own code runs,
//! such as a Rust test.

use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;

use super::Reporter;
use crate::{Note, Settings, Unavailable};

/// The variable with the path of the program that must enter virtual time. Its descendants inherit
/// it, and other programs among them ignore it.
const VARIABLE: &str = "KLAMM_START_IN_VIRTUAL_TIME";

static ERROR: OnceLock<Unavailable> = OnceLock::new();

// SAFETY: the C runtime calls the function once before `main`, on the only thread. It uses nothing
// that Rust's `main` initializes. The priority puts it before other libraries' constructors, which
// may start threads.
#[unsafe(link_section = ".init_array.00101")]
#[used]
static CONSTRUCTOR: extern "C" fn() = enter_if_requested;

extern "C" fn enter_if_requested() {
    let Some(requested) = std::env::var_os(VARIABLE) else { return };
    if !std::env::current_exe().is_ok_and(|program| program == requested) {
        return;
    }
    let report = |note: &Note| match note {
        // The remedies are for the command line.
        Note::Hold(hold) => eprintln!("klamm: time is not skipped while {}", hold.description),
        Note::Limit(text) => eprintln!("klamm: {text}"),
    };
    let settings = Settings::default();
    if let Err(error) = super::enter(settings, Reporter::new(settings.report_after, report)) {
        ERROR.get_or_init(|| error);
    }
}

pub(crate) fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env(VARIABLE, program);
    command
}

pub(crate) fn error() -> Option<&'static Unavailable> {
    ERROR.get()
}
