//! `kafka-console-producer` (`ConsoleProducer` and `LineMessageReader`).

use std::path::PathBuf;

use anyhow::{Context as _, bail};
use clap::Parser;
use klamm_wire::Compression;

use super::admin;
use crate::produce::{Format, Producer};

/// Produce each line of standard input as a record
#[derive(Parser)]
pub(super) struct Arguments {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, alias = "broker-list", value_name = "HOST:PORT")]
    bootstrap_server: String,
    /// Client properties file; the security settings apply
    #[arg(long, visible_alias = "producer.config", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Topic to write to
    #[arg(long)]
    topic: String,
    /// Set parse.key, key.separator or null.marker; can be repeated
    #[arg(long, visible_alias = "property", value_name = "KEY=VALUE", value_parser = super::key_value)]
    reader_property: Vec<(String, String)>,
    /// Replicas that must acknowledge each record
    #[arg(long, value_name = "ACKS", default_value = "-1", allow_negative_numbers = true, value_parser = ["-1", "all", "1"])]
    request_required_acks: String,
    /// Compression codec: none, gzip, snappy, lz4 or zstd
    #[arg(long, value_name = "CODEC", default_value = "none", num_args = 0..=1, default_missing_value = "gzip")]
    compression_codec: String,
}

pub(super) fn run(arguments: Arguments) -> anyhow::Result<()> {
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
    let codec = &arguments.compression_codec;
    let codec = Compression::from_name(codec).with_context(|| {
        format!("unknown compression codec {codec:?}: expected none, gzip, snappy, lz4 or zstd")
    })?;
    let cluster = admin::connect(&arguments.bootstrap_server, arguments.command_config.as_deref())?;
    let mut producer =
        Producer::new(cluster, &arguments.topic, arguments.request_required_acks != "1", codec)?;
    producer.produce_lines(&Format::Text { separator, null, requires_key })
}
