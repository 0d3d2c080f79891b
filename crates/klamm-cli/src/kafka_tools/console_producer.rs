//! `kafka-console-producer` (`ConsoleProducer` and `LineMessageReader`).

use std::path::PathBuf;

use anyhow::{Context as _, bail};
use clap::Parser;
use klamm_server::records::format::Format;
use klamm_wire::Compression;

use super::admin;
use super::session::Session;
use crate::produce::Producer;

/// Produce each line of standard input as a record
#[derive(Parser)]
pub(super) struct Arguments {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, alias = "broker-list", value_name = "HOST:PORT")]
    bootstrap_server: String,
    /// Client properties file; the security settings, acks and compression.type apply
    #[arg(long, visible_alias = "producer.config", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Set a client property, which overrides the file; can be repeated
    #[arg(long, visible_alias = "producer-property", value_name = "KEY=VALUE", value_parser = super::key_value)]
    command_property: Vec<(String, String)>,
    /// Topic to write to
    #[arg(long)]
    topic: String,
    /// Set parse.key, key.separator or null.marker; can be repeated
    #[arg(long, visible_alias = "property", value_name = "KEY=VALUE", value_parser = super::key_value)]
    reader_property: Vec<(String, String)>,
    /// Replicas that must acknowledge each record: all or 1 [default: all]
    #[arg(long, value_name = "ACKS", allow_negative_numbers = true)]
    request_required_acks: Option<String>,
    /// Compression codec: none, gzip, snappy, lz4 or zstd
    #[arg(long, value_name = "CODEC", num_args = 0..=1, default_missing_value = "gzip")]
    compression_codec: Option<String>,
}

pub(super) fn run(arguments: Arguments, session: &mut Session<'_>) -> anyhow::Result<()> {
    let (mut requires_key, mut separator, mut null) = (false, "\t".to_owned(), None);
    for (key, value) in arguments.reader_property {
        match &*key {
            "parse.key" => requires_key = value.trim().eq_ignore_ascii_case("true"),
            "key.separator" => separator = value,
            "null.marker" => null = Some(value),
            _ => bail!(
                "klamm's version of kafka-console-producer does not support the property {key}; it supports \
                 parse.key, key.separator and null.marker"
            ),
        }
    }
    let separator = if requires_key { separator.into_bytes() } else { Vec::new() };
    let config = session.config_file(arguments.command_config.as_deref());
    let properties = &arguments.command_property;
    let waits_for_all =
        match arguments.request_required_acks.or(admin::property("acks", config, properties)?).as_deref() {
            None | Some("-1" | "all") => true,
            // With 0, errors would go unnoticed.
            Some("0" | "1") => false,
            Some(other) => bail!("invalid acks {other:?}: expected all, 1 or 0"),
        };
    let codec = arguments.compression_codec.or(admin::property("compression.type", config, properties)?);
    let codec = codec.as_deref().unwrap_or("none");
    let codec = Compression::from_name(codec).with_context(|| {
        format!("unknown compression codec {codec:?}: expected none, gzip, snappy, lz4 or zstd")
    })?;
    let cluster = session.connect(&arguments.bootstrap_server, config, properties)?;
    let mut producer = Producer::new(cluster, &arguments.topic, waits_for_all, codec)?;
    producer.produce_lines(&Format::Text { separator, null, requires_key }, session.input())
}
