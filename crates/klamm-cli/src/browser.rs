//! Opens an HTML file in the browser.

use std::env;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The command that opens a file with the user's default application.
const OPENER: &str = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
/// Time to wait for the command to fail. If it is still running after that, it is assumed to have
/// opened the file.
const PATIENCE: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// Opens an HTML file. Returns `false` if no browser could open it.
///
/// `BROWSER` is a colon-separated list of commands to try first, in which `%s` stands for the file.
pub(crate) fn open(page: &Path) -> bool {
    let wished = env::var("BROWSER").unwrap_or_default();
    let mut commands = wished.split(':').chain([OPENER]).filter_map(|words| command(words, page));
    commands.any(takes)
}

/// Parses a command line. Returns `None` if it is empty.
fn command(words: &str, page: &Path) -> Option<Command> {
    let mut words = words.split_whitespace();
    let mut command = Command::new(words.next()?);
    let mut is_named = false;
    for word in words {
        match word {
            "%s" => command.arg(page),
            _ => command.arg(word),
        };
        is_named |= word == "%s";
    }
    if !is_named {
        command.arg(page);
    }
    Some(command)
}

fn takes(mut command: Command) -> bool {
    // Discard the browser's output, which is of no use to the user.
    let started = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    let Ok(mut browser) = started else { return false };
    let began = Instant::now();
    while began.elapsed() < PATIENCE {
        match browser.try_wait() {
            Ok(None) => std::thread::sleep(LOOK_EVERY),
            Ok(Some(status)) => return status.success(),
            Err(_) => return false,
        }
    }
    true
}
