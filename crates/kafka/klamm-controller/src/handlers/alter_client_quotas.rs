//! AlterClientQuotas (key 49): sets and removes quotas of users and client ids (KIP-546).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_metadata::{MetadataRecord, QuotaEntity};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::alter_client_quotas_request::EntryData as Requested;
use klamm_wire::messages::alter_client_quotas_response::{EntityData, EntryData};
use klamm_wire::messages::{AlterClientQuotasRequest, AlterClientQuotasResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::state_reasons;
use crate::controller::Controller;
use crate::quota_control;

/// Responds once per entity. For a duplicate entity, the first entry is applied, and the response
/// carries the result of the last.
pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &AlterClientQuotasRequest,
) {
    let mut records: Vec<MetadataRecord> = Vec::new();
    let mut results: SortedMap<QuotaEntity, Option<Rejection>> = SortedMap::new();
    for requested in &request.entries {
        let parts = requested.entity.iter().map(|part| (part.entity_type.clone(), part.entity_name.clone()));
        let entity = QuotaEntity::new(parts);
        let error = match values(requested) {
            Some(values) if !results.contains_key(&entity) => {
                match quota_control::alter(&controller.state.image.client_quotas, &entity, &values) {
                    Ok(changed) => {
                        records.extend(changed);
                        None
                    }
                    Err(error) => Some(error),
                }
            }
            // Kafka returns the same error for a duplicate key.
            _ => Some(Rejection::from_message(
                ErrorCode::InvalidRequest,
                format!("Ignoring duplicate entity ClientQuotaEntity(entries={})", java_map(&entity)),
            )),
        };
        results.insert(entity, error);
    }
    if request.validate_only {
        records.clear();
    }
    state_reasons(ctx, incoming, results.values().flatten());
    let entries = results.iter().map(|(entity, error)| entry(entity, error.as_ref())).collect();
    let response = AlterClientQuotasResponse::default().with_entries(entries);
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::AlterClientQuotas(response),
    );
}

/// Returns the requested values by key, or `None` if a key appears twice.
fn values(requested: &Requested) -> Option<SortedMap<StrBytes, Option<f64>>> {
    let mut seen = SortedSet::new();
    let is_unique = requested.ops.iter().all(|op| seen.insert(&op.key));
    is_unique
        .then(|| requested.ops.iter().map(|op| (op.key.clone(), (!op.remove).then_some(op.value))).collect())
}

fn entry(entity: &QuotaEntity, error: Option<&Rejection>) -> EntryData {
    let parts = entity.parts().map(|(kind, name)| {
        EntityData::default().with_entity_type(kind.clone()).with_entity_name(name.cloned())
    });
    EntryData::default()
        .with_error_code(error.map_or(0, |error| error.code.code()))
        .with_error_message(error.and_then(Rejection::message))
        .with_entity(parts.collect())
}

/// Formats an entity like Java's `Map.toString`.
fn java_map(entity: &QuotaEntity) -> String {
    let parts: Vec<String> = entity
        .parts()
        .map(|(kind, name)| format!("{kind}={}", name.map_or("null", |name| &**name)))
        .collect();
    format!("{{{}}}", parts.join(", "))
}
