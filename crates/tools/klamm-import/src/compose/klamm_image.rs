//! Applies the `KLAMM_OPTS` of a service with klamm's own image.

use crate::compose::StringMap;
use crate::compose::cluster::Broker;
use crate::compose::listeners::{self, ADVERTISED, LISTENERS};

const VARIABLE: &str = "KLAMM_OPTS";

/// Returns each option with its value, which is empty for a flag.
pub(crate) fn options(variables: &StringMap) -> Vec<(String, String)> {
    let mut words = variables.get(VARIABLE).map_or("", String::as_str).split_whitespace().peekable();
    let mut options = Vec::new();
    while let Some(word) = words.next() {
        let (name, value) = word
            .split_once('=')
            .unwrap_or_else(|| (word, words.next_if(|next| !next.starts_with("--")).unwrap_or_default()));
        options.push((name.to_owned(), value.to_owned()));
    }
    options
}

/// Returns the properties of `--config`.
pub(crate) fn properties(variables: &StringMap) -> StringMap {
    let pairs = options(variables).into_iter().filter(|(name, _)| name == "--config");
    pairs
        .filter_map(|(_, pair)| pair.split_once('=').map(|(key, value)| (key.into(), value.into())))
        .collect()
}

/// Returns the further brokers of `--brokers`, which use consecutive ports on every listener.
pub(crate) fn further_brokers<'a>(first: &Broker<'a>) -> Result<Vec<Broker<'a>>, String> {
    let count = options(&first.service.environment()).into_iter().rfind(|(name, _)| name == "--brokers");
    let Some((_, count)) = count else { return Ok(Vec::new()) };
    let invalid = || format!("{VARIABLE}: invalid --brokers {count}: expected a number from 1 to 1000");
    let count = count.parse::<u16>().ok().filter(|count| (1..=1000).contains(count)).ok_or_else(invalid)?;
    let broker = |index: u16| {
        let mut broker =
            Broker { name: first.name, service: first.service.clone(), node: first.node.clone() };
        let properties = &mut broker.node.properties;
        for key in [LISTENERS, ADVERTISED] {
            let endpoints = listeners::parse(properties, key)?.into_iter();
            let shifted =
                endpoints.map(|at| format!("{}://{}:{}", at.name, at.host, at.port.saturating_add(index)));
            properties.insert(key.to_owned(), Vec::from_iter(shifted).join(","));
        }
        properties.retain(|key, _| !matches!(key.as_str(), "node.id" | "broker.id" | "process.roles"));
        broker.node.listeners = listeners::broker_listeners(properties)?;
        Ok(broker)
    };
    (1..count).map(broker).collect()
}
