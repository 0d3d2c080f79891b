//! `cargo xtask site`: builds the studio, course and manual as static files.

use klamm_tests::{engine, studio, workspace};

#[expect(clippy::print_stdout, reason = "the site's path is this command's output")]
pub(crate) fn run() -> anyhow::Result<()> {
    let directory = workspace::root().join("target/site");
    studio::site(&studio::build(engine::RELEASE)?, &directory)?;
    println!("{}: open it in a browser", directory.join("index.html").display());
    Ok(())
}
