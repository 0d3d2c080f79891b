//! Journal entries: every change to a registry's state is one of these.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Config, Content, Mode, Subject};

/// A change to a registry, which [`Registry::apply`](crate::Registry::apply) repeats.
///
/// It serializes to one JSON object. Data directories and recordings contain that form, so later
/// releases continue to read it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Change(pub(crate) Operation);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub(crate) enum Operation {
    /// Adds a version, or replaces it in the mode IMPORT.
    Register {
        subject: Subject,
        version: u32,
        id: u32,
        timestamp_ms: i64,
        content: Content,
    },
    SoftDelete {
        subject: Subject,
        version: u32,
    },
    Delete {
        subject: Subject,
        version: u32,
    },
    SetConfig {
        scope: Subject,
        config: Option<Config>,
    },
    SetMode {
        scope: Subject,
        mode: Option<Mode>,
    },
    /// Reserves the ids up to `max_id`, whose schemas may have been deleted, in a snapshot.
    CreateContext {
        context: String,
        max_id: u32,
    },
    DeleteContext {
        context: String,
    },
    Associate {
        association: Association,
    },
    Dissociate {
        resource_id: String,
        association_type: String,
    },
}

/// A link from a resource, such as a topic, to the subject of its keys or its values. The field
/// names are those of the REST API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Association {
    pub(crate) subject: Subject,
    pub(crate) resource_name: String,
    pub(crate) resource_namespace: String,
    pub(crate) resource_id: String,
    pub(crate) resource_type: String,
    pub(crate) association_type: String,
    pub(crate) lifecycle: Lifecycle,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum Lifecycle {
    /// The subject belongs to one resource, and can be deleted with the association.
    Strong,
    /// The subject can be shared.
    Weak,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |scope: &Subject| {
            if *scope == Subject::default() { "the registry".to_owned() } else { scope.to_string() }
        };
        match &self.0 {
            Operation::Register { subject, version, id, .. } => {
                write!(f, "registered {subject} version {version} as id {id}")
            }
            Operation::SoftDelete { subject, version } => {
                write!(f, "soft-deleted {subject} version {version}")
            }
            Operation::Delete { subject, version } => {
                write!(f, "permanently deleted {subject} version {version}")
            }
            Operation::SetConfig { scope, config: Some(config) } => {
                write!(f, "set the configuration of {} to {}", name(scope), serde_json::json!(config))
            }
            Operation::SetConfig { scope, config: None } => {
                write!(f, "deleted the configuration of {}", name(scope))
            }
            Operation::SetMode { scope, mode: Some(mode) } => {
                write!(f, "set the mode of {} to {mode}", name(scope))
            }
            Operation::SetMode { scope, mode: None } => write!(f, "deleted the mode of {}", name(scope)),
            Operation::CreateContext { context, max_id } => {
                write!(f, "reserved the ids up to {max_id} in context {context}")
            }
            Operation::DeleteContext { context } => write!(f, "deleted context {context}"),
            Operation::Associate { association } => {
                let Association { subject, resource_name, association_type, .. } = association;
                write!(f, "associated the {association_type}s of {resource_name:?} with {subject}")
            }
            Operation::Dissociate { resource_id, association_type } => {
                write!(f, "deleted the {association_type} association of resource {resource_id:?}")
            }
        }
    }
}
