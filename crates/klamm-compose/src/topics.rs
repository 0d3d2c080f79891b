//! Finds the topics that a compose file creates.

use crate::StringMap;

/// A topic to create at startup.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topic {
    pub name: String,
    /// `None` means the broker's default.
    pub partitions: Option<i32>,
    /// `None` means the broker's default.
    pub replication_factor: Option<i16>,
    pub config: StringMap,
}

/// Parses `KAFKA_CREATE_TOPICS`. Each character of `separators` separates topics.
pub(crate) fn from_variable(specs: &str, separators: &str) -> Result<Vec<Topic>, String> {
    let parse = |spec: &str| {
        let mut parts = spec.split(':');
        Some(Topic {
            name: parts.next()?.to_owned(),
            partitions: parts.next().map(str::parse).transpose().ok()?,
            replication_factor: parts.next().map(str::parse).transpose().ok()?,
            config: parts
                .next()
                .map(|policy| ("cleanup.policy".to_owned(), policy.to_owned()))
                .into_iter()
                .collect(),
        })
    };
    let separators = separators.replace("$'\\n'", "\n").replace("$'\n'", "\n");
    let specs = specs.split(|c| separators.contains(c)).map(|spec| spec.trim().trim_matches(['"', '\'']));
    let invalid = |spec: &str| {
        format!(
            "KAFKA_CREATE_TOPICS: invalid topic {spec:?}: expected NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY]"
        )
    };
    specs.filter(|spec| !spec.is_empty()).map(|spec| parse(spec).ok_or_else(|| invalid(spec))).collect()
}

/// Returns the topic of each `kafka-topics --create` in a shell script, or `None` where the
/// arguments are not literal.
pub(crate) fn from_script(script: &str) -> Vec<Option<Topic>> {
    let script = script.replace("\\\r\n", " ").replace("\\\n", " ");
    let lines: Vec<_> = script.lines().filter(|line| !line.trim_start().starts_with('#')).collect();
    let script = lines.join("\n");
    // An option at the start of a line continues the command, as it does in a folded YAML scalar.
    let commands = script.split("kafka-topics").skip(1).map(|command| {
        let command = command.split([';', '&', '|']).next().unwrap_or_default();
        let lines = command.lines().enumerate();
        let lines = lines.take_while(|(at, line)| *at == 0 || line.trim_start().starts_with("--"));
        lines.flat_map(|(_, line)| line.split_whitespace()).filter(|word| *word != "\\").collect::<Vec<_>>()
    });
    commands.filter(|words| words.contains(&"--create")).map(|words| from_arguments(&words)).collect()
}

fn from_arguments(words: &[&str]) -> Option<Topic> {
    let mut topic = Topic::default();
    for (at, word) in words.iter().enumerate() {
        let (option, value) =
            word.split_once('=').unwrap_or_else(|| (word, words.get(at + 1).unwrap_or(&"")));
        let value = value.replace(['"', '\'', '\\'], "");
        let literal = Some(value).filter(|it| !it.contains(['$', '`', '{']) && !it.starts_with("--"));
        match option {
            "--topic" => topic.name = literal?,
            "--partitions" => topic.partitions = Some(literal?.parse().ok()?),
            "--replication-factor" => topic.replication_factor = Some(literal?.parse().ok()?),
            "--config" => {
                let (key, value) = literal.as_ref()?.split_once('=')?;
                topic.config.insert(key.to_owned(), value.to_owned());
            }
            "--replica-assignment" => return None,
            _ => {}
        }
    }
    (!topic.name.is_empty()).then_some(topic)
}
