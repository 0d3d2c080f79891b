//! Validates configuration keys and values against Kafka's definitions.

use klamm_common::config::{self, ConfigKey, Scope, TOPIC_KEYS};

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Span};

impl Planner<'_> {
    /// Validates static server properties.
    pub(super) fn server_configs(&mut self, line: &Line) {
        for (name, value) in line.configs() {
            let validated = config::validate_static_broker_config(self.run.cluster.release, &name, &value);
            if let Err(error) = validated.and_then(|()| config::validate_enforceable(&name, &value)) {
                self.report_error(error.to_string(), span_of(line, &name), "invalid server property");
            }
        }
    }

    /// Validates topic configuration.
    pub(super) fn topic_configs(&mut self, line: &Line) {
        let release = self.run.cluster.release;
        self.validate_configs(
            line,
            "a topic",
            |name| config::topic_key_of(release, name),
            || TOPIC_KEYS.iter().map(|key| key.name).collect(),
        );
    }

    pub(super) fn group_configs(&mut self, line: &Line) {
        self.validate_configs(line, "a group", config::group_key, || {
            config::GROUP_KEYS.iter().map(|key| key.name).collect()
        });
    }

    /// Validates dynamic broker configuration. Kafka accepts unknown keys, for plugins, but here
    /// they would have no effect.
    pub(super) fn dynamic_configs(&mut self, line: &Line) {
        let find = |name: &str| config::broker_key(name).or_else(|| config::listener_key(name));
        self.validate_configs(line, "a broker", find, || {
            let keys = config::broker_keys().into_iter().filter(|key| key.scope != Scope::Managed);
            keys.map(|key| key.name).collect()
        });
    }

    fn validate_configs(
        &mut self,
        line: &Line,
        resource: &str,
        find: impl Fn(&str) -> Option<&'static ConfigKey>,
        known: impl Fn() -> Vec<&'static str>,
    ) {
        for (name, value) in line.configs() {
            let span = span_of(line, &name);
            match find(&name).map(|key| key.in_release(self.run.cluster.release).parse(&value)) {
                None => {
                    let diagnostic = ScenarioError::new(
                        format!("{resource} has no configuration key `{name}`"),
                        span,
                        "unknown key",
                    );
                    self.diagnostics.push(diagnostic.suggest(&name, known()));
                }
                Some(Err(error)) => self.report_error(error.to_string(), span, "invalid value"),
                Some(Ok(_)) => {}
            }
        }
    }
}

fn span_of(line: &Line, name: &str) -> Span {
    line.get(name).map_or(line.span, |value| value.span)
}
