//! `cargo xtask codegen KAFKA KAFKA_3_9`: generates what `kafka-protocol` lacks from the message
//! schemas in Kafka's source trees: internal topic records, newer and older request and response
//! versions, and the tables that bound messages before decoding and locate addresses and error
//! codes in responses.
//!
//! Only names, types, versions and defaults are copied. The source tree is never committed.
//!
//! `cargo xtask codegen packages` runs the generator in `xtask/packages` instead, and
//! `cargo xtask codegen web-ui` the bundler in `studio/`.

mod addresses;
mod error_codes;
mod limits;
mod records;
mod rust;
mod schema;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use klamm_tests::studio;

use schema::Message;

/// Arguments of `cargo xtask codegen`.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    target: Option<Target>,
    #[command(flatten)]
    schemas: Option<SchemaArguments>,
}

#[derive(clap::Subcommand)]
enum Target {
    /// Generate the step and fault methods of the language packages from the scenario grammar.
    Packages,
    /// Bundle the web UI, the course and the scenarios into the files that every build embeds.
    WebUi,
}

/// The arguments for generating Kafka's schemas.
#[derive(clap::Args)]
struct SchemaArguments {
    /// The root of a Kafka source tree.
    kafka: PathBuf,
    /// The root of a Kafka 3.9 source tree, the last with the API versions that Kafka 4 removed.
    kafka_3_9: PathBuf,
    /// The output directory.
    #[arg(long, default_value = "crates/kafka/klamm-wire/src")]
    out: PathBuf,
}

/// The APIs that klamm also supports in versions that Kafka 4 removed, for its older profiles.
/// `kafka-protocol` lacks these, so their requests and responses are generated in full.
const GENERATED_APIS: &[&str] = &[
    "AlterReplicaLogDirs",
    "CreateTopics",
    "DeleteTopics",
    "DescribeConfigs",
    "DescribeLogDirs",
    "ListOffsets",
    "OffsetCommit",
    "OffsetFetch",
    "OffsetForLeaderEpoch",
    "WriteTxnMarkers",
];

/// The directory of request and response schemas in Kafka's tree.
const REQUESTS: &str = "clients/src/main/resources/common/message";

/// A directory of generated modules, and the location of its schemas in Kafka's tree.
struct SchemaGroup {
    /// The path, relative to the output directory.
    directory: &'static str,
    about: &'static str,
    source: &'static str,
    /// The filter for schema names.
    wanted: fn(&str) -> bool,
    /// The kind of dispatch code to generate.
    index: records::Index,
}

const SCHEMA_GROUPS: &[SchemaGroup] = &[
    SchemaGroup {
        directory: "internal/offsets",
        about: "The records of `__consumer_offsets`",
        source: "group-coordinator/src/main/resources/common/message",
        wanted: |_| true,
        index: records::Index::Keys("GroupRecordKey"),
    },
    SchemaGroup {
        directory: "internal/txn",
        about: "The records of `__transaction_state`",
        source: "transaction-coordinator/src/main/resources/common/message",
        wanted: |_| true,
        index: records::Index::Keys("TransactionRecordKey"),
    },
    SchemaGroup {
        directory: "internal/share",
        about: "The records of `__share_group_state`",
        source: "share-coordinator/src/main/resources/common/message",
        wanted: |_| true,
        index: records::Index::Keys("ShareRecordKey"),
    },
    SchemaGroup {
        directory: "internal/metadata",
        about: "The records of `__cluster_metadata`",
        source: "metadata/src/main/resources/common/metadata",
        wanted: |_| true,
        index: records::Index::Metadata,
    },
    SchemaGroup {
        directory: "internal/quorum",
        about: "What the metadata quorum writes down of itself (KIP-853)",
        source: REQUESTS,
        wanted: |name| matches!(name, "KRaftVersionRecord" | "LeaderChangeMessage" | "VotersRecord"),
        index: records::Index::None,
    },
    SchemaGroup {
        directory: "internal/storage",
        about: "Files alongside the log segments",
        source: "storage/src/main/resources/message",
        wanted: |name| name == "ProducerSnapshot",
        index: records::Index::None,
    },
    SchemaGroup {
        directory: "messages/schemas",
        about: "Requests and responses that `kafka-protocol` does not have in each version that is served",
        source: REQUESTS,
        wanted: |name| is_of(GENERATED_APIS, name),
        index: records::Index::Messages,
    },
];

/// Whether a message belongs to one of these requests.
fn is_of(requests: &[&str], message: &str) -> bool {
    let request = message.strip_suffix("Request").or_else(|| message.strip_suffix("Response"));
    request.is_some_and(|request| requests.contains(&request))
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    match (&arguments.target, &arguments.schemas) {
        (Some(Target::Packages), _) => generate_packages(),
        (Some(Target::WebUi), _) => studio::write_bundle(),
        (None, Some(schemas)) => generate_schemas(schemas),
        (None, None) => bail!("specify `packages`, `web-ui`, or the two Kafka source trees"),
    }
}

fn generate_packages() -> Result<()> {
    let mut cargo = klamm_tests::workspace::cargo();
    cargo.args(["run", "--quiet", "-p", "klamm-packages-codegen"]);
    if !cargo.status().context("cannot run cargo")?.success() {
        bail!("the generator in xtask/packages failed");
    }
    Ok(())
}

fn generate_schemas(arguments: &SchemaArguments) -> Result<()> {
    for group in SCHEMA_GROUPS {
        let mut messages = arguments.messages(group.source)?;
        messages.retain(|message| (group.wanted)(&message.name));
        let out = arguments.out.join(group.directory);
        fs::create_dir_all(&out)?;
        for message in &messages {
            let file = out.join(format!("{}.rs", rust::snake(&message.name)));
            write(&file, &rust::message(message)?)?;
        }
        write(&out.join("mod.rs"), &records::index(group.about, &messages, group.index)?)?;
    }
    write_response_tables(&read_messages(&arguments.kafka.join(REQUESTS))?, &arguments.out)?;
    let messages = arguments.messages(REQUESTS)?;
    write(&arguments.out.join("limits/requests.rs"), &limits::table(&messages, "request")?)?;
    write(&arguments.out.join("limits/responses.rs"), &limits::table(&messages, "response")?)
}

/// The modules that need only the schemas of the newest Kafka version.
const ADDRESS_TABLE: &str = "addresses/table.rs";
const ERROR_CODES: &str = "messages/error_codes.rs";

fn write_response_tables(messages: &[Message], out: &Path) -> Result<()> {
    write(&out.join(ADDRESS_TABLE), &addresses::table(messages)?)?;
    write(&out.join(ERROR_CODES), &error_codes::module(messages)?)
}

impl SchemaArguments {
    /// Reads the messages in a directory of Kafka's tree, with every version that klamm supports.
    fn messages(&self, directory: &str) -> Result<Vec<Message>> {
        let mut messages = read_messages(&self.kafka.join(directory))?;
        if directory != REQUESTS {
            return Ok(messages);
        }
        let mut old = read_messages(&self.kafka_3_9.join(directory))?;
        old.retain(|message| is_of(GENERATED_APIS, &message.name));
        for old in old {
            let message = messages.iter_mut().find(|message| message.name == old.name);
            message.with_context(|| format!("Kafka has no {} any more", old.name))?.merge_older(old);
        }
        Ok(messages)
    }
}

fn read_messages(directory: &Path) -> Result<Vec<Message>> {
    let entries = fs::read_dir(directory).with_context(|| format!("cannot list {}", directory.display()))?;
    let mut files = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.sort();
    if files.is_empty() {
        bail!("{} contains no schemas", directory.display());
    }
    let read = |file: &PathBuf| -> Result<Option<Message>> {
        schema::parse(&fs::read_to_string(file)?).with_context(|| format!("in {}", file.display()))
    };
    Ok(files.iter().map(read).collect::<Result<Vec<_>>>()?.into_iter().flatten().collect())
}

fn write(file: &Path, text: &str) -> Result<()> {
    if let Some(directory) = file.parent() {
        fs::create_dir_all(directory)?;
    }
    fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))?;
    let status = Command::new("rustfmt").args(["--edition", "2024"]).arg(file).status()?;
    if !status.success() {
        bail!("rustfmt failed on {}", file.display());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use klamm_tests::{TIMEOUT, java, process, toolchain, workspace};

    use super::*;

    /// Fails when a Kafka version moves or adds an address or an error code. Regenerate the tables
    /// with `KLAMM_WRITE_TABLES=1 cargo test -p xtask response_tables`.
    #[test]
    fn response_tables_match_kafka_schemas() {
        if toolchain::skip("the schemas of kafka-clients", &java::PROGRAMS) {
            return;
        }
        let class_path = java::classpath().unwrap();
        let jar = class_path
            .split(':')
            .find(|jar| jar.contains("/kafka-clients-"))
            .expect("kafka-clients is on the class path");
        let directory = tempfile::tempdir().unwrap();
        let mut unpack = Command::new("jar");
        unpack.args(["--extract", "--file", jar, "common/message"]).current_dir(directory.path());
        process::run("schemas", unpack, directory.path(), TIMEOUT).unwrap();
        let messages = read_messages(&directory.path().join("common/message")).unwrap();
        let style = "rustfmt.toml";
        fs::copy(workspace::root().join(style), directory.path().join(style)).unwrap();
        write_response_tables(&messages, directory.path()).unwrap();
        for table in [ADDRESS_TABLE, ERROR_CODES] {
            let new = fs::read_to_string(directory.path().join(table)).unwrap();
            let committed = workspace::root().join("crates/kafka/klamm-wire/src").join(table);
            if std::env::var_os("KLAMM_WRITE_TABLES").is_some() {
                fs::write(&committed, &new).unwrap();
            }
            assert!(
                new == fs::read_to_string(committed).unwrap(),
                "{table} is outdated; regenerate it with KLAMM_WRITE_TABLES=1 and review the diff"
            );
        }
    }
}
