//! `klamm studio-engine`: the process that runs the course, free play and branches for one browser
//! tab. It has the same engine as the WebAssembly module, behind standard input and output.

use std::io::{self, Write as _};
use std::sync::mpsc;

use klamm_http::EngineCommand;
use klamm_studio_engine::Engine;
use serde_json::json;

use crate::{output, serve};

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Limit the engine's memory
    #[arg(long, value_name = "SIZE", default_value = "1G", value_parser = serve::size)]
    max_memory: u64,
}

/// Returns the command with which a server starts an engine.
pub(crate) fn command() -> io::Result<EngineCommand> {
    Ok(EngineCommand::new(std::env::current_exe()?, &["studio-engine"]))
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let (sender, requests) = mpsc::channel();
    // A separate thread notices that the server has exited, even during an endless run.
    std::thread::spawn(move || {
        for line in io::BufRead::split(io::stdin().lock(), b'\n').map_while(Result::ok) {
            let _ = sender.send(line);
        }
        std::process::exit(0);
    });
    // `fail` must not be the first user of stdout, because its buffer is allocated then.
    drop(output::stdout());
    std::panic::set_hook(Box::new(|panic| fail(&format!("internal error in klamm: {panic}"))));
    klamm_allocator::limit_allocations(arguments.max_memory, |limit| {
        let limit_mib = limit >> 20;
        fail(&format!(
            "The run needs more than {limit_mib} MiB of memory, which is the limit for one tab. Use fewer \
             records, partitions or steps, or run it with `klamm scenario run` or `klamm replay`."
        ))
    });
    let mut engine = Engine::default();
    for request in requests {
        let response = engine.handle(&String::from_utf8_lossy(&request));
        output::line(&response)?;
    }
    Ok(())
}

/// Responds as the WebAssembly engine does after a panic, and exits.
fn fail(message: &str) -> ! {
    let _ = writeln!(io::stdout(), "{}", json!({ "error": message, "panicked": true }));
    std::process::exit(1)
}
