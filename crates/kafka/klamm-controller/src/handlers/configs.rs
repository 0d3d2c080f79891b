//! Code shared by AlterConfigs and IncrementalAlterConfigs. It includes the checks of the
//! forwarding broker (`ConfigAdminManager.preprocess`), because klamm's brokers forward these
//! requests unchanged.

use klamm_common::{NodeId, Origin, Rejection};
use klamm_metadata::{AclOperation, Authorizer, ConfigResource, ConfigResourceKind, MetadataRecord};
use klamm_sorted::SortedSet;
use klamm_wire::{ErrorCode, KafkaVersion, StrBytes};

use crate::controller::check_size;

/// One resource of a request.
pub(super) struct RequestedResource {
    pub(super) kind: i8,
    pub(super) name: StrBytes,
    /// Each key, and whether it has a value or needs none.
    pub(super) keys: Vec<(StrBytes, bool)>,
}

/// The result for one resource.
pub(super) struct ResourceResult {
    pub(super) kind: i8,
    pub(super) name: StrBytes,
    pub(super) error: Option<Rejection>,
}

/// Validates, authorizes and alters each resource independently: an error for one does not affect
/// the others.
pub(super) fn alter_resources<T>(
    release: KafkaVersion,
    authorizer: &Authorizer,
    origin: &Origin,
    resources: &[T],
    requested: impl Fn(&T) -> RequestedResource,
    alter: impl Fn(&T, ConfigResource) -> Result<Vec<MetadataRecord>, Rejection>,
) -> (Vec<MetadataRecord>, Vec<ResourceResult>) {
    let mut seen = SortedSet::new();
    let identity = |resource: &T| {
        let requested = requested(resource);
        (requested.kind, requested.name)
    };
    let duplicates: SortedSet<_> =
        resources.iter().map(identity).filter(|identity| !seen.insert(identity.clone())).collect();
    let mut records = Vec::new();
    let mut results = Vec::new();
    for resource in resources {
        let requested = requested(resource);
        let before = records.len();
        let outcome = if duplicates.contains(&(requested.kind, requested.name.clone())) {
            Err(invalid("Each resource must appear at most once."))
        } else {
            target(release, origin, &requested).and_then(|target| {
                authorizer.check_config(AclOperation::AlterConfigs, target.kind, &target.name)?;
                records.extend(alter(resource, target)?);
                check_size(&records)
            })
        };
        if outcome.is_err() {
            records.truncate(before);
        }
        let error = outcome.err().map(|error| error.in_context(cannot_alter(&requested)));
        results.push(ResourceResult { kind: requested.kind, name: requested.name, error });
    }
    (records, results)
}

/// Returns the start of the reason for a resource's error.
fn cannot_alter(requested: &RequestedResource) -> String {
    let name = &requested.name;
    let resource = match ConfigResourceKind::from_code(requested.kind) {
        Some(ConfigResourceKind::Topic) => format!("topic {name}"),
        Some(ConfigResourceKind::Broker) if name.is_empty() => "all brokers".to_owned(),
        Some(ConfigResourceKind::Broker | ConfigResourceKind::BrokerLogger) => format!("broker {name}"),
        Some(ConfigResourceKind::ClientMetrics) => format!("client metrics subscription {name}"),
        Some(ConfigResourceKind::Group) => format!("group {name}"),
        None => format!("resource {name}"),
    };
    format!("the configuration of {resource} cannot be altered")
}

fn invalid(message: impl Into<StrBytes>) -> Rejection {
    Rejection::from_message(ErrorCode::InvalidRequest, message)
}

fn target(
    release: KafkaVersion,
    origin: &Origin,
    requested: &RequestedResource,
) -> Result<ConfigResource, Rejection> {
    let mut keys = SortedSet::new();
    if let Some((key, _)) = requested.keys.iter().find(|(key, _)| !keys.insert(key)) {
        let reason = format!("the request has the key {key} more than once");
        let message = "Error due to duplicate config keys";
        return Err(Rejection::new(ErrorCode::InvalidRequest, reason).with_message(message));
    }
    let nulls: Vec<&str> =
        requested.keys.iter().filter(|(_, has_value)| !has_value).map(|(key, _)| &**key).collect();
    if !nulls.is_empty() {
        return Err(invalid(format!("Null value not supported for : {}", nulls.join(", "))));
    }
    let kind = ConfigResourceKind::from_code_in(requested.kind, release)
        // klamm has no runtime loggers whose level could be set.
        .filter(|kind| *kind != ConfigResourceKind::BrokerLogger)
        .ok_or_else(|| invalid(format!("Unknown resource type {}", requested.kind)))?;
    if kind == ConfigResourceKind::Broker && !requested.name.is_empty() {
        check_broker(origin, &requested.name)?;
    }
    Ok(ConfigResource { kind, name: requested.name.clone() })
}

/// Checks that a forwarded request names the forwarding broker, because a broker alters only its
/// own configuration. A request sent directly to a controller may name any broker.
fn check_broker(origin: &Origin, name: &str) -> Result<(), Rejection> {
    let id: i32 = name.parse().map_err(|_| match origin {
        Origin::Node(_) | Origin::Forwarded { .. } => {
            invalid(format!("Node id must be an integer, but it is: {name}"))
        }
        Origin::Client { .. } => invalid("Unable to parse broker name as a base 10 number."),
    })?;
    match origin {
        Origin::Node(NodeId(forwarder)) | Origin::Forwarded { by: NodeId(forwarder), .. }
            if *forwarder != id =>
        {
            Err(invalid(format!("Unexpected broker id, expected {forwarder}, but received {name}")))
        }
        _ => Ok(()),
    }
}
