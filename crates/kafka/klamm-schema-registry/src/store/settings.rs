//! The configuration and the mode of a subject, of a context or of the whole registry.

use std::str::FromStr;

use serde::de::IntoDeserializer;
use serde::de::value::StrDeserializer;
use serde::{Deserialize, Serialize};

use super::Metadata;
use crate::error::{Code, Error};

/// A compatibility level.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum Level {
    None,
    #[default]
    Backward,
    BackwardTransitive,
    Forward,
    ForwardTransitive,
    Full,
    FullTransitive,
}

impl Level {
    /// Returns whether a new schema must read data that was written with earlier ones.
    pub(crate) fn is_backward(self) -> bool {
        matches!(self, Self::Backward | Self::BackwardTransitive | Self::Full | Self::FullTransitive)
    }

    /// Returns whether earlier schemas must read data that is written with a new one.
    pub(crate) fn is_forward(self) -> bool {
        matches!(self, Self::Forward | Self::ForwardTransitive | Self::Full | Self::FullTransitive)
    }

    /// Returns whether all earlier versions are checked, rather than only the latest.
    pub(crate) fn is_transitive(self) -> bool {
        matches!(self, Self::BackwardTransitive | Self::ForwardTransitive | Self::FullTransitive)
    }
}

impl FromStr for Level {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self, Error> {
        variant(name).ok_or_else(|| {
            Code::InvalidCompatibility.error(format!(
                "Invalid compatibility level '{name}'. Valid values are NONE, BACKWARD, FORWARD, FULL, \
                 BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE and FULL_TRANSITIVE"
            ))
        })
    }
}

impl std::fmt::Display for Level {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

/// A mode, which decides whether schemas can be registered and who assigns their ids.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum Mode {
    #[default]
    Readwrite,
    Readonly,
    /// Behaves like `Readonly`: Confluent 8.3.1 still honours a subject's own mode.
    ReadonlyOverride,
    Import,
}

impl FromStr for Mode {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self, Error> {
        variant(name).ok_or_else(|| {
            Code::InvalidMode.error(format!(
                "Invalid mode '{name}'. Valid values are READWRITE, READONLY, READONLY_OVERRIDE and IMPORT"
            ))
        })
    }
}

impl std::fmt::Display for Mode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

/// Returns the enum variant with this name, in any case.
fn variant<T: for<'a> Deserialize<'a>>(name: &str) -> Option<T> {
    let name = name.to_ascii_uppercase();
    let deserializer: StrDeserializer<'_, serde::de::value::Error> = name.as_str().into_deserializer();
    T::deserialize(deserializer).ok()
}

/// The settings of one scope. Those that are `None` are inherited.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Config {
    /// The subject that requests for this one are redirected to. It is never inherited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) alias: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) normalize: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) compatibility_level: Option<Level>,
    /// A metadata property. Only versions that have the same value for it are compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) compatibility_group: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) default_metadata: Option<Metadata>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) override_metadata: Option<Metadata>,
}

impl Config {
    /// Fills the missing settings from `fallback`.
    pub(crate) fn or(self, fallback: Self) -> Self {
        Self {
            alias: self.alias.or(fallback.alias),
            normalize: self.normalize.or(fallback.normalize),
            compatibility_level: self.compatibility_level.or(fallback.compatibility_level),
            compatibility_group: self.compatibility_group.or(fallback.compatibility_group),
            default_metadata: self.default_metadata.or(fallback.default_metadata),
            override_metadata: self.override_metadata.or(fallback.override_metadata),
        }
    }

    /// Returns `metadata` on top of the default metadata, and below the overriding metadata.
    pub(crate) fn complete(&self, metadata: &Metadata) -> Metadata {
        let layers = [self.default_metadata.as_ref(), Some(metadata), self.override_metadata.as_ref()];
        layers.into_iter().flatten().fold(Metadata::default(), Metadata::merged)
    }
}
