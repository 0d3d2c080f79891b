//! Opens an HTML file or a URL in the browser.

use std::env;
use std::ffi::OsStr;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::platform;

/// Time to wait for the command to fail. If it is still running after that, it is assumed to have
/// opened the file.
const LAUNCH_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Opens an HTML file. Returns `false` if no browser could open it.
///
/// `BROWSER` lists commands to try first, separated as in `PATH`. `%s` stands for the file.
pub(crate) fn open(page: &Path) -> bool {
    launch_preferred(page.as_os_str()) || platform::open_file(page, launch)
}

/// Opens a URL of this process like [`open`], and prints a hint if that fails. Returns immediately,
/// because waiting for the browser would delay a shutdown.
#[cfg(feature = "http")]
pub(crate) fn open_url(url: String) {
    use std::io::Write as _;

    std::thread::spawn(move || {
        if !launch_preferred(url.as_ref()) && !platform::open_url(&url, launch) {
            let hint = format!("open {url} manually, or set BROWSER to a browser command");
            let _ = writeln!(std::io::stderr(), "klamm: cannot start a browser; {hint}");
        }
    });
}

/// Returns the URL at which a browser reaches an HTTP listener.
pub(crate) fn url(address: SocketAddr) -> String {
    // Browsers do not connect to the wildcard address.
    format!("http://{}/", crate::run::connectable(address))
}

/// Tries the commands in `BROWSER`, and returns whether one of them succeeded.
fn launch_preferred(page: &OsStr) -> bool {
    let preferred = env::var("BROWSER").unwrap_or_default();
    preferred.split(platform::LIST_SEPARATOR).filter_map(|words| command(words, page)).any(launch)
}

/// Parses a command line. Returns `None` if it is empty.
fn command(words: &str, page: &OsStr) -> Option<Command> {
    let mut words = words.split_whitespace();
    let mut command = platform::command(words.next()?.as_ref());
    let mut has_placeholder = false;
    for word in words {
        match word {
            "%s" => command.arg(page),
            _ => command.arg(word),
        };
        has_placeholder |= word == "%s";
    }
    if !has_placeholder {
        command.arg(page);
    }
    Some(command)
}

fn launch(mut command: Command) -> bool {
    // Discard the browser's output, which is of no use to the user.
    let spawned = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    let Ok(mut browser) = spawned else { return false };
    let start = Instant::now();
    while start.elapsed() < LAUNCH_TIMEOUT {
        match browser.try_wait() {
            Ok(None) => std::thread::sleep(POLL_INTERVAL),
            Ok(Some(status)) => return status.success(),
            Err(_) => return false,
        }
    }
    true
}
