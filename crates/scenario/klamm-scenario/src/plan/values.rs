//! Typed accessors for the values of a line that has passed type checking.

use std::time::Duration;

use crate::line::{Line, Spanned, Value};
use crate::syntax::validate::is_config;

/// Accessors for a line's arguments and properties.
pub(super) trait LineValues {
    /// Returns the property called `name`.
    fn get(&self, name: &str) -> Option<&Spanned>;
    /// Returns an argument as a string, or an empty string if it is missing.
    fn text(&self, at: usize) -> String;
    /// Returns a property as a string.
    fn prop_text(&self, name: &str) -> Option<String>;
    /// Returns a property as an integer.
    fn prop_int(&self, name: &str) -> Option<i64>;
    /// Returns a property as a duration.
    fn prop_time(&self, name: &str) -> Option<Duration>;
    /// Returns a property as a boolean.
    fn prop_flag(&self, name: &str) -> Option<bool>;
    /// Returns the properties that are Kafka configuration keys.
    fn configs(&self) -> Vec<(String, String)>;
}

impl LineValues for Line {
    fn get(&self, name: &str) -> Option<&Spanned> {
        self.props.iter().find(|(other, _)| other == name).map(|(_, value)| value)
    }

    fn text(&self, at: usize) -> String {
        self.args.get(at).and_then(|arg| text(&arg.value)).unwrap_or_default()
    }

    fn prop_text(&self, name: &str) -> Option<String> {
        self.get(name).and_then(|value| text(&value.value))
    }

    fn prop_int(&self, name: &str) -> Option<i64> {
        match self.get(name)?.value {
            Value::Int(number) => Some(number),
            _ => None,
        }
    }

    fn prop_time(&self, name: &str) -> Option<Duration> {
        match self.get(name)?.value {
            Value::Time(time) => Some(time),
            _ => None,
        }
    }

    fn prop_flag(&self, name: &str) -> Option<bool> {
        match self.get(name)?.value {
            Value::Flag(flag) => Some(flag),
            _ => None,
        }
    }

    fn configs(&self) -> Vec<(String, String)> {
        let configs = self.props.iter().filter(|(name, _)| is_config(name));
        configs.filter_map(|(name, value)| Some((name.clone(), config(&value.value)?))).collect()
    }
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) => Some(text.clone()),
        Value::Int(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Formats a value as a Kafka configuration value.
fn config(value: &Value) -> Option<String> {
    match value {
        Value::Flag(flag) => Some(flag.to_string()),
        Value::Real(number) => Some(number.to_string()),
        value => text(value),
    }
}
