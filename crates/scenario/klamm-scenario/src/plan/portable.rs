//! Checks that a scenario can run against an external cluster: it may need only client requests,
//! plus a proxy's faults if there is a proxy.

use crate::error::{ScenarioError, ScenarioErrors};
use crate::line::{Line, Scenario};
use crate::plan::values::LineValues as _;

/// The keywords that need only client requests.
const STEPS: &[&str] = &[
    "scenario",
    "variants",
    "when",
    "topic",
    "partition",
    "producer",
    "consumer",
    "note",
    "send",
    "produce",
    "resend",
    "await",
    "transaction",
    "send-offset",
    "consume",
    "list-offsets",
    "load",
    "end-load",
    "advance",
    "at",
    "repeat",
    "create-topic",
    "delete-topic",
    "alter-config",
    "alter-quota",
    "alter-user",
    "delete-user",
    "create-acl",
    "delete-acl",
    "add-partitions",
    "delete-records",
    "abort-transaction",
    "elect",
    "reassign",
    "expect",
    "expect-eventually",
    "expect-always",
];
const CLIENTS: [&str; 2] = ["producer", "consumer"];
/// The additional keywords that a proxy supports.
const FAULTS: &[&str] =
    &["fault", "cut", "delay-link", "reset-connections", "await-fired", "heal", "lose-ack", "reject-produce"];
/// Expectations that a client can check.
const EXPECTATIONS: &[&str] = &["partition", "topic", "result", "consumed", "disconnected", "load"];
/// The partition properties that a client can read from metadata.
const PARTITION_PROPERTIES: &[&str] = &["leader", "leader-epoch", "isr", "replicas"];
/// The topic properties that a client can read from metadata.
const TOPIC_PROPERTIES: &[&str] = &["exists", "partitions"];
/// The load properties that a client can observe.
const LOAD_PROPERTIES: &[&str] = &["at-least", "failed"];

/// The way in which an external cluster is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClusterAccess {
    /// Directly, at its listeners.
    Direct,
    /// Through a proxy that can inject faults into client traffic.
    Proxied,
}

/// Reports every line that is not supported with the given access.
pub(crate) fn check(
    name: &str,
    text: &str,
    scenario: &Scenario,
    access: ClusterAccess,
) -> Result<(), ScenarioErrors> {
    let mut diagnostics = Vec::new();
    check_steps(&scenario.lines, access, &mut diagnostics);
    if diagnostics.is_empty() { Ok(()) } else { Err(ScenarioErrors::new(name, text, diagnostics)) }
}

fn check_steps(lines: &[Line], access: ClusterAccess, diagnostics: &mut Vec<ScenarioError>) {
    for line in lines {
        let keyword = line.keyword.as_str();
        let is_proxied = access == ClusterAccess::Proxied;
        let is_supported = STEPS.contains(&keyword) || is_proxied && FAULTS.contains(&keyword);
        if !is_supported {
            let message =
                format!("`{}` needs more than client requests, so it requires a klamm cluster", line.keyword);
            let diagnostic = ScenarioError::new(message, line.span, "not portable");
            diagnostics.push(match keyword {
                _ if is_proxied => diagnostic.help(format!(
                    "a proxy supports client steps and, between clients and brokers: {}",
                    FAULTS.join(", ")
                )),
                "config" | "cluster" | "legacy-behavior" | "versions" | "for-versions" => diagnostic.help(
                    "configure the external cluster before the run; topic configuration can go in the \
                     `topic` line",
                ),
                "settle" => diagnostic.help("use `expect-eventually` instead"),
                _ => diagnostic.help(
                    "remove this step, run the file without --bootstrap-server, or run it against \
                     `klamm serve --scenario-port` with --scenario-server",
                ),
            });
        } else if let Some((_, user)) =
            line.props.iter().find(|(name, _)| name == "user" && CLIENTS.contains(&keyword))
        {
            let diagnostic = ScenarioError::new(
                "scenario clients can authenticate only to a klamm cluster",
                user.span,
                "not portable",
            );
            diagnostics
                .push(diagnostic.help("remove `user`, and connect to a listener that does not require SASL"));
        } else if let Some(group) = line.get("group").filter(|_| keyword == "fault") {
            let diagnostic = ScenarioError::new(
                "a fault for one group requires a klamm cluster",
                group.span,
                "not portable",
            );
            diagnostics.push(diagnostic.help("use `client=` instead"));
        } else if let Some((name, value)) = line
            .props
            .iter()
            .find(|(name, _)| keyword == "fault" && (name == "error-after" || name == "transactional-id"))
        {
            let message = format!("a fault with `{name}` requires a klamm cluster");
            let diagnostic = ScenarioError::new(message, value.span, "not portable");
            diagnostics.push(
                diagnostic
                    .help("use `client=` to select a producer, and `do=close-after` to lose a response"),
            );
        } else if line.keyword.starts_with("expect") {
            check_expectations(&line.block, access, diagnostics);
        } else {
            check_steps(&line.block, access, diagnostics);
        }
    }
}

fn check_expectations(lines: &[Line], access: ClusterAccess, diagnostics: &mut Vec<ScenarioError>) {
    for line in lines {
        if access == ClusterAccess::Proxied && line.keyword == "fired" {
            continue;
        }
        if !EXPECTATIONS.contains(&line.keyword.as_str()) {
            diagnostics.push(
                ScenarioError::new(
                    format!("a client cannot observe `{}`", line.keyword),
                    line.span,
                    "not portable",
                )
                .help(format!("portable expectations: {}", EXPECTATIONS.join(", "))),
            );
        } else {
            let (of, observable) = match line.keyword.as_str() {
                "partition" => ("a partition's", PARTITION_PROPERTIES),
                "load" => ("a load's", LOAD_PROPERTIES),
                "topic" => ("a topic's", TOPIC_PROPERTIES),
                _ => continue,
            };
            for (name, value) in line.props.iter().filter(|(name, _)| !observable.contains(&name.as_str())) {
                let message = format!("a client cannot observe {of} `{name}`");
                let diagnostic = ScenarioError::new(message, value.span, "not portable");
                diagnostics.push(diagnostic.help(format!("portable properties: {}", observable.join(", "))));
            }
        }
    }
}
