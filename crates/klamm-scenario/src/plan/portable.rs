//! Checks that a scenario can run against an external cluster: it may need only client requests,
//! plus a proxy's faults if there is a proxy.

use crate::error::{Mistake, Mistakes};
use crate::line::{Line, Scenario};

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
    "await",
    "transaction",
    "send-offset",
    "consume",
    "list-offsets",
    "load",
    "end-load",
    "advance",
    "at",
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
const FAULTS: &[&str] = &["fault", "cut", "delay-link", "reset", "await-fired", "heal"];
/// Expectations that a client can check.
const EXPECTATIONS: &[&str] = &["partition", "topic", "result", "consumed", "disconnected", "load"];
/// The partition properties that a client can read from metadata.
const FACTS: &[&str] = &["leader", "leader-epoch", "isr", "replicas"];
/// The load properties that a client can observe.
const LOAD: &[&str] = &["at-least", "failed"];

/// The way in which an external cluster is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    /// Directly, at its listeners.
    Direct,
    /// Through a proxy that can inject faults into client traffic.
    Proxied,
}

/// Reports every line that is not supported with the given access.
pub(crate) fn check(name: &str, text: &str, scenario: &Scenario, reach: Reach) -> Result<(), Mistakes> {
    let mut mistakes = Vec::new();
    steps(&scenario.lines, reach, &mut mistakes);
    if mistakes.is_empty() { Ok(()) } else { Err(Mistakes::new(name, text, mistakes)) }
}

fn steps(lines: &[Line], reach: Reach, mistakes: &mut Vec<Mistake>) {
    for line in lines {
        let word = line.word.as_str();
        let is_proxied = reach == Reach::Proxied;
        let can_be = STEPS.contains(&word) || is_proxied && FAULTS.contains(&word);
        if !can_be {
            let message =
                format!("`{}` needs more than client requests, so it requires a klamm cluster", line.word);
            let mistake = Mistake::new(message, line.span, "not portable");
            mistakes.push(match word {
                _ if is_proxied => mistake.help(format!(
                    "a proxy supports client steps and, between clients and brokers: {}",
                    FAULTS.join(", ")
                )),
                "config" | "cluster" | "era" | "versions" | "profile" => mistake.help(
                    "configure the external cluster before the run; topic configuration can go in the \
                     `topic` line",
                ),
                "settle" => mistake.help("use `expect-eventually` instead"),
                _ => mistake.help(
                    "remove this step, run the file without --bootstrap-server, or run it against \
                     `klamm serve --scenario-port` with --scenario-server",
                ),
            });
        } else if let Some((_, user)) =
            line.props.iter().find(|(name, _)| name == "user" && CLIENTS.contains(&word))
        {
            let mistake = Mistake::new(
                "scenario clients can authenticate only to a klamm cluster",
                user.span,
                "not portable",
            );
            mistakes
                .push(mistake.help("remove `user`, and connect to a listener that does not require SASL"));
        } else if line.word.starts_with("expect") {
            expectations(&line.block, reach, mistakes);
        } else {
            steps(&line.block, reach, mistakes);
        }
    }
}

fn expectations(lines: &[Line], reach: Reach, mistakes: &mut Vec<Mistake>) {
    for line in lines {
        if reach == Reach::Proxied && line.word == "fired" {
            continue;
        }
        if !EXPECTATIONS.contains(&line.word.as_str()) {
            mistakes.push(
                Mistake::new(format!("a client cannot observe `{}`", line.word), line.span, "not portable")
                    .help(format!("portable expectations: {}", EXPECTATIONS.join(", "))),
            );
        } else {
            let (of, seen) = match line.word.as_str() {
                "partition" => ("a partition's", FACTS),
                "load" => ("a load's", LOAD),
                _ => continue,
            };
            for (name, value) in line.props.iter().filter(|(name, _)| !seen.contains(&name.as_str())) {
                let message = format!("a client cannot observe {of} `{name}`");
                let mistake = Mistake::new(message, value.span, "not portable");
                mistakes.push(mistake.help(format!("portable properties: {}", seen.join(", "))));
            }
        }
    }
}
