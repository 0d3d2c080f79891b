//! `zookeeper-server-start`: opens ZooKeeper's client port, but does not speak its protocol.
//!
//! The start scripts of Testcontainers run this command alongside the broker, and the Node.js
//! module waits for its port.

use std::net::TcpListener;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Parser;
use klamm_common::config::read_properties;

use crate::output;

/// Open ZooKeeper's client port for readiness checks, and close every connection
#[derive(Parser)]
pub(super) struct Arguments {
    /// Properties file with clientPort
    file: PathBuf,
}

pub(super) fn run(Arguments { file }: Arguments) -> anyhow::Result<()> {
    let name = file.display();
    let entries = read_properties(&std::fs::read(&file).with_context(|| format!("cannot read {name}"))?)?;
    let value = |key: &str| entries.iter().rfind(|entry| entry.name == key).map(|entry| entry.value.trim());
    let port: u16 = value("clientPort")
        .and_then(|port| port.parse().ok())
        .with_context(|| format!("{name}: set clientPort to a port number"))?;
    let listener = TcpListener::bind((value("clientPortAddress").unwrap_or("0.0.0.0"), port))
        .with_context(|| format!("cannot listen on port {port}"))?;
    let port = listener.local_addr()?.port();
    output::warn(&format!("this image has no ZooKeeper; port {port} is open only for readiness checks"));
    listener.incoming().for_each(drop);
    Ok(())
}
