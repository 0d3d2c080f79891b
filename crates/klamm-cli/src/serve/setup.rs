//! Runs the init containers, hooks and health checks of a compose file against the new cluster.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use klamm_common::Accepted;
use klamm_import::compose::{Script, ToolError};
use klamm_net::client::blocking::{InProcess, error_code};
use klamm_server::{Setup, TopicSpec};
use klamm_wire::ErrorCode;

use crate::kafka_tools::{MissingTopic, run_in_process};
use crate::output::printable;

/// Returns the setting that runs `scripts`, and then creates those of `topics` that are missing.
/// It fails if a change is not applied, unless that is `accepted`. `source` names the compose file
/// in warnings.
pub(super) fn from_scripts(
    source: String,
    scripts: Vec<Script>,
    topics: Vec<TopicSpec>,
    accepted: Accepted,
) -> Setup {
    let has_warned = AtomicBool::new(false);
    Setup(Arc::new(move |connection| {
        let brokers = InProcess(Arc::new(move |broker, frame| connection.exchange(broker, frame)));
        let run = |words: &[&str]| {
            run_in_process(&brokers, &Vec::from_iter(words.iter().map(|word| (*word).to_owned())), "")
        };
        // The script does not expect the topics of `--topic` and of a data directory.
        let existing = run(&["kafka-topics", "--list"]).unwrap_or_default();
        let names_existing =
            |word: &String| existing.lines().any(|name| name == word.trim_start_matches("--topic="));
        let mut tools = |words: &[String], input: &str| {
            run_in_process(&brokers, words, input).or_else(|error| {
                // An earlier start has created the topic, or has added its partitions.
                let is_repeated = matches!(
                    error_code(&error),
                    Some(ErrorCode::TopicAlreadyExists | ErrorCode::InvalidPartitions)
                );
                if is_repeated && words.iter().any(names_existing) {
                    Ok(String::new())
                } else {
                    Err(classify(&error))
                }
            })
        };
        let (mut warnings, mut differences) = (Vec::new(), Vec::new());
        for script in &scripts {
            let outcome = script.run(&mut tools);
            warnings.extend(outcome.warnings);
            differences.extend(outcome.difference);
        }
        for TopicSpec { name, replication, .. } in &topics {
            let factor = format!("--replication-factor={replication}");
            let mut words = vec!["kafka-topics", "--create", "--if-not-exists", "--topic", name];
            words.extend((*replication > 0).then_some(factor.as_str()));
            warnings.extend(run(&words).err().map(|error| format!("cannot create topic {name}: {error:#}")));
        }
        // A reset would repeat them.
        if !has_warned.swap(true, Ordering::Relaxed) {
            warnings.iter().for_each(|warning| tracing::warn!("{source}: {}", printable(warning)));
        }
        accepted.check(&differences)
    }))
}

fn classify(error: &anyhow::Error) -> ToolError {
    let message = format!("{error:#}");
    match error_code(error) {
        _ if error.is::<MissingTopic>() => ToolError::MissingTopic(message),
        Some(ErrorCode::TopicAlreadyExists | ErrorCode::GroupIdNotFound | ErrorCode::ResourceNotFound) => {
            ToolError::Redundant(message)
        }
        // The image's broker can have further configuration keys and APIs.
        None | Some(ErrorCode::InvalidConfig | ErrorCode::UnsupportedVersion) => ToolError::Other(message),
        Some(_) => ToolError::Rejected(message),
    }
}
