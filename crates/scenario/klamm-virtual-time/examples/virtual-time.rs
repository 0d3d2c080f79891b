//! Runs a command in virtual time: `cargo run --example virtual-time sleep 3600`.

use std::process::{Command, ExitCode};

use klamm_virtual_time::Settings;

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    klamm_virtual_time::enter(Settings::default(), |note| eprintln!("{note}"))?;
    let mut arguments = std::env::args_os().skip(1);
    let program = arguments.next().ok_or("usage: virtual-time COMMAND...")?;
    let status = Command::new(program).args(arguments).status()?;
    eprintln!("skipped {:.3?}", klamm_virtual_time::skipped().unwrap_or_default());
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
