//! Translates the command line of a Redpanda broker, and the commands of its tool `rpk`.

use crate::compose::files::FileSystem;
use crate::compose::listeners::{ADVERTISED, LISTENERS, PROTOCOL_MAP};
use crate::compose::schema_registry::{self, SchemaRegistry};
use crate::compose::service::Service;
use crate::compose::{StringMap, yaml};

/// Redpanda's cluster properties that Kafka has too.
const PROPERTIES: [(&str, &str); 7] = [
    ("auto_create_topics_enabled", "auto.create.topics.enable"),
    ("default_topic_partitions", "num.partitions"),
    ("default_topic_replications", "default.replication.factor"),
    ("group_initial_rebalance_delay", "group.initial.rebalance.delay.ms"),
    ("kafka_batch_max_bytes", "message.max.bytes"),
    ("log_cleanup_policy", "log.cleanup.policy"),
    ("log_retention_ms", "log.retention.ms"),
];
/// Parts of the settings that restrict access to the brokers or the registry.
const SECURITY: [&str; 4] = ["authentication", "authorization", "sasl", "tls"];

/// Returns the values of an option.
fn values<'a>(arguments: &'a [String], option: &'a str) -> impl Iterator<Item = &'a str> {
    arguments.iter().enumerate().filter_map(move |(at, word)| match word.strip_prefix(option)? {
        "" => arguments.get(at + 1).map(String::as_str),
        rest => rest.strip_prefix('='),
    })
}

/// Returns the addresses of an option, as `NAME://HOST:PORT`.
fn addresses(arguments: &[String], option: &str) -> Vec<String> {
    let addresses =
        values(arguments, option).flat_map(|list| list.split(',')).filter(|address| !address.is_empty());
    addresses
        .map(|address| format!("{}{address}", if address.contains("://") { "" } else { "PLAINTEXT://" }))
        .collect()
}

/// Returns the server properties for the arguments of `redpanda start`.
pub(crate) fn properties(
    arguments: &[String],
    files: FileSystem<'_>,
    warnings: &mut Vec<String>,
) -> Result<StringMap, String> {
    if files.find(&["/etc/redpanda/redpanda.yaml"]).is_some()
        || values(arguments, "--config").next().is_some()
    {
        return Err("klamm does not read redpanda.yaml; set the listeners with --kafka-addr and \
                    --advertise-kafka-addr in its command"
            .to_owned());
    }
    let mut settings = Vec::new();
    if let Some(file) = files.find(&["/etc/redpanda/.bootstrap.yaml"]) {
        for document in yaml::parse(&file.read_text()?).map_err(|reason| format!("{file}: {reason}"))? {
            let value = |key| document.get(key).and_then(|value| value.as_str()).unwrap_or_default();
            settings.extend(document.keys().map(|key| (key.to_owned(), value(key).to_owned())));
        }
    }
    let pairs = values(arguments, "--set").map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    settings
        .extend(pairs.map(|(key, value)| (key.trim_start_matches("redpanda.").to_owned(), value.to_owned())));

    let (mut properties, mut ignored) = (StringMap::new(), Vec::new());
    for (key, value) in settings {
        let is_security = SECURITY.iter().any(|part| key.contains(part) || value.contains(part));
        match PROPERTIES.iter().find(|(name, _)| *name == key) {
            Some((_, kafka_key)) => drop(properties.insert((*kafka_key).to_owned(), value)),
            None if is_security && value != "false" => {
                return Err(format!(
                    "klamm cannot enforce Redpanda's {key}; remove it, and secure the cluster with --user or --secure"
                ));
            }
            None => ignored.push(key),
        }
    }
    if !ignored.is_empty() {
        warnings.push(format!("ignored Redpanda settings: {}", ignored.join(", ")));
    }
    let (listeners, advertised) =
        (addresses(arguments, "--kafka-addr"), addresses(arguments, "--advertise-kafka-addr"));
    let names = listeners.iter().chain(&advertised).filter_map(|address| address.split("://").next());
    let protocols =
        klamm_sorted::SortedSet::from_iter(names.map(|name| format!("{}:PLAINTEXT", name.to_uppercase())));
    for (key, list) in
        [(PROTOCOL_MAP, Vec::from_iter(protocols)), (LISTENERS, listeners), (ADVERTISED, advertised)]
    {
        properties.extend((!list.is_empty()).then(|| (key.to_owned(), list.join(","))));
    }
    properties.extend(values(arguments, "--node-id").map(|id| ("node.id".to_owned(), id.to_owned())));
    Ok(properties)
}

/// Returns the broker's built-in registry, if the file publishes or configures it.
pub(crate) fn schema_registry(
    name: &str,
    service: &Service,
    arguments: &[String],
) -> Option<Result<SchemaRegistry, String>> {
    let addresses = addresses(arguments, "--schema-registry-addr");
    let urls =
        addresses.iter().filter_map(|address| Some(format!("http://{}", address.split_once("://")?.1)));
    let listeners = (!addresses.is_empty()).then(|| ("LISTENERS".to_owned(), Vec::from_iter(urls).join(",")));
    let registry =
        schema_registry::ports(service, &StringMap::from_iter(listeners)).map(|(port, container_port)| {
            SchemaRegistry {
                service: name.to_owned(),
                port,
                container_port,
                compatibility: None,
                users: None,
            }
        });
    Some(registry).filter(|registry| {
        !addresses.is_empty() || registry.as_ref().is_ok_and(|registry| registry.port != 0)
    })
}

/// Converts the arguments of `rpk topic create` to a call of `kafka-topics` for each topic. Returns
/// `None` if there is an option without an equivalent.
pub(crate) fn create_topics(arguments: &[String]) -> Option<Vec<Vec<String>>> {
    let (mut names, mut options) = (Vec::new(), Vec::new());
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        let (option, attached) =
            word.split_once('=').map_or((word, None), |(option, value)| (option, Some(value)));
        let mut value = || attached.or_else(|| words.next());
        match option {
            "-p" | "--partitions" => options.extend(["--partitions", value()?]),
            "-r" | "--replicas" => options.extend(["--replication-factor", value()?]),
            "-c" | "--topic-config" => options.extend(["--config", value()?]),
            "--if-not-exists" => options.push(option),
            "-X" | "--brokers" | "--user" | "--password" | "--sasl-mechanism" => drop(value()),
            _ if option.starts_with('-') => return None,
            _ => names.push(word),
        }
    }
    let call = |name| {
        ["kafka-topics", "--create", "--topic", name]
            .iter()
            .chain(&options)
            .map(|word| (*word).to_owned())
            .collect()
    };
    Some(names.into_iter().map(call).collect())
}
