//! The studio as a single HTML file, with the data that it shows on startup.
//!
//! Release builds embed the file. A build from the repository embeds it if
//! `cargo xtask studio --keep` was run first. `KLAMM_PAGE` can name a file to use instead.

mod plain;
mod start;

pub use plain::plain;
pub use start::Start;

use std::io::Read as _;
use std::path::PathBuf;
use std::{env, fs, io};

use flate2::read::GzDecoder;

/// The embedded, gzipped HTML file. It is empty if the web UI was not built.
static INSIDE: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/page"));

/// The environment variable that names a file to use instead of the embedded one.
const VARIABLE: &str = "KLAMM_PAGE";

/// The placeholder in the HTML that is replaced with the start data.
const SLOT: &str = r#"<script type="application/json" id="start">null</script>"#;

/// The reason why the web UI is not available.
#[derive(Debug)]
pub enum Missing {
    /// This build does not embed the web UI.
    NotInside,
    /// The file that `KLAMM_PAGE` names cannot be read.
    Unread(PathBuf, io::Error),
    /// The file that `KLAMM_PAGE` names is not klamm's studio.
    Other(PathBuf),
}

impl std::fmt::Display for Missing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NotInside => write!(
                f,
                "this klamm was built without the web UI; build it with `cargo xtask studio` in the \
                 klamm repository, and set {VARIABLE}=FILE to the resulting file"
            ),
            Self::Unread(file, error) => {
                write!(f, "cannot read {VARIABLE} file {}: {error}", file.display())
            }
            Self::Other(file) => write!(
                f,
                "{VARIABLE} file {} is not klamm's studio; build the studio with `cargo xtask studio`",
                file.display()
            ),
        }
    }
}

impl std::error::Error for Missing {}

/// Returns the studio's HTML, set up to show `start` when it is opened.
///
/// # Errors
///
/// Returns an error if the web UI is not available.
pub fn page(start: &Start<'_>) -> Result<String, Missing> {
    let page = match env::var_os(VARIABLE).filter(|file| !file.is_empty()).map(PathBuf::from) {
        Some(file) => match fs::read_to_string(&file) {
            Ok(page) if page.contains(SLOT) => page,
            Ok(_) => return Err(Missing::Other(file)),
            Err(error) => return Err(Missing::Unread(file, error)),
        },
        None if INSIDE.is_empty() => return Err(Missing::NotInside),
        None => {
            let mut page = String::new();
            let read = GzDecoder::new(INSIDE).read_to_string(&mut page);
            read.map_err(|error| Missing::Unread(PathBuf::from("(embedded)"), error))?;
            page
        }
    };
    Ok(page.replacen(SLOT, &SLOT.replace("null", &start.json()), 1))
}
