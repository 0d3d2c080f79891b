//! Shared helpers of the Rust client programs.

pub mod records;

use std::collections::HashMap;
use std::time::{Duration, Instant};

use rdkafka::config::ClientConfig;
use records::Outcome;

/// Runs `program(bootstrap, unique)` with a deadline, prints the result line with its return value,
/// and exits.
pub fn main(name: &'static str, program: fn(&str, &str) -> Outcome<String>) {
    let started = Instant::now();
    let seconds =
        std::env::var("KLAMM_CLIENT_DEADLINE").ok().and_then(|text| text.parse().ok()).unwrap_or(200);
    std::thread::spawn(move || {
        std::thread::sleep(Duration::from_secs(seconds));
        finish(1, format!("FAIL {name}: not done after {seconds} s"));
    });
    let bootstrap = std::env::args().nth(1).unwrap_or_default();
    let unique = format!("{name}-{}", std::process::id());
    match program(&bootstrap, &unique) {
        Ok(report) => finish(0, format!("OK {name} {report} seconds={:.1}", started.elapsed().as_secs_f32())),
        Err(error) => finish(1, format!("FAIL {name}: {error}").replace('\n', " ")),
    }
}

/// Returns the client configuration. For a secured cluster, it is read from the files of
/// `klamm serve --secure`.
pub fn settings(bootstrap: &str) -> Outcome<ClientConfig> {
    let mut config = ClientConfig::new();
    if let Ok(files) = std::env::var("KLAMM_CLIENT_SETTINGS") {
        let written = std::fs::read(format!("{files}-librdkafka.json"))?;
        config.extend(serde_json::from_slice::<HashMap<String, String>>(&written)?);
    }
    config.set("bootstrap.servers", bootstrap);
    Ok(config)
}

fn finish(code: i32, line: String) -> ! {
    println!("{line}");
    std::process::exit(code);
}
