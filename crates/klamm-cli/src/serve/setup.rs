//! Runs the init containers, hooks and health checks of a compose file against the new cluster.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use klamm_compose::{Script, ToolError};
use klamm_net_client::client::{InProcess, error_code};
use klamm_server::{Setup, TopicSpec};
use klamm_wire::ErrorCode;

use crate::kafka_tools::{MissingTopic, run_in_process};
use crate::output::printable;

/// Returns the setting that runs `scripts`, and then creates those of `topics` that are missing.
/// `source` names the compose file in warnings.
pub(super) fn from_scripts(source: String, scripts: Vec<Script>, topics: Vec<TopicSpec>) -> Setup {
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
        let mut tools = |words: &[String], input: &str| match run_in_process(&brokers, words, input) {
            Err(error)
                if error_code(&error) == Some(ErrorCode::TopicAlreadyExists)
                    && words.iter().any(names_existing) =>
            {
                Ok(String::new())
            }
            Err(error) if error.is::<MissingTopic>() => Err(ToolError::MissingTopic(format!("{error:#}"))),
            result => result.map_err(|error| ToolError::Other(format!("{error:#}"))),
        };
        let mut warnings = Vec::from_iter(scripts.iter().flat_map(|script| script.run(&mut tools)));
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
        Ok(())
    }))
}
