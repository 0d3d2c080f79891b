//! DescribeClientQuotas (key 48), versions 0–1. Corresponds to
//! `KafkaApis.handleDescribeClientQuotasRequest` and `ClientQuotasImage.describe`.
//!
//! * v1 flexible

use klamm_common::{Ctx, Rejection, RequestContext, java_hash_code};
use klamm_metadata::quotas::{CLIENT_ID, IP, USER};
use klamm_metadata::{ClientQuotasImage, QuotaEntity};
use klamm_sorted::SortedMap;
use klamm_wire::messages::describe_client_quotas_response::{EntityData, EntryData, ValueData};
use klamm_wire::messages::{DescribeClientQuotasRequest, DescribeClientQuotasResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use crate::components::BrokerComponents;
use crate::quota::order::{entity_hash_code, hash_map_order};

/// A filter on one component of a quota entity.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Match {
    /// Matches this name.
    Exact(StrBytes),
    /// Matches the default entity.
    Default,
    /// Matches any entity that has the component.
    Specified,
}

/// Responds with the quotas of the entities that match the filter.
pub(crate) fn handle(
    broker: &BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: &DescribeClientQuotasRequest,
) {
    let image = &broker.services.image().client_quotas;
    let response = DescribeClientQuotasResponse::default();
    let response = match filter(request) {
        Ok(filter) => response.with_error_code(ErrorCode::None.code()).with_entries(Some(matching(
            image,
            &filter,
            request.strict,
        ))),
        Err(rejection) => response
            .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
            .with_error_message(rejection.message())
            .with_entries(None),
    };
    ctx.reply(rc.reply_to, ResponseKind::DescribeClientQuotas(response));
}

fn filter(request: &DescribeClientQuotasRequest) -> Result<SortedMap<&str, Match>, Rejection> {
    let invalid = |message: String| Err(Rejection::from_message(ErrorCode::InvalidRequest, message));
    let mut filter = SortedMap::new();
    for component in &request.components {
        let kind = &*component.entity_type;
        if kind.is_empty() {
            return invalid("Invalid empty entity type.".to_owned());
        }
        if filter.contains_key(kind) {
            return invalid(format!("Entity type {kind} cannot appear more than once in the filter."));
        }
        if ![IP, USER, CLIENT_ID].contains(&kind) {
            return Err(Rejection::from_message(
                ErrorCode::UnsupportedVersion,
                format!("Unsupported entity type {kind}"),
            ));
        }
        let wanted = match (component.match_type, &component._match) {
            (0, Some(name)) => Match::Exact(name.clone()),
            (0, None) => {
                return invalid(
                    "Request specified MATCH_TYPE_EXACT, but set match string to null.".to_owned(),
                );
            }
            (1, None) => Match::Default,
            (2, None) => Match::Specified,
            (1 | 2, Some(_)) => {
                let name = if component.match_type == 1 { "DEFAULT" } else { "SPECIFIED" };
                return invalid(format!(
                    "Request specified MATCH_TYPE_{name}, but also specified a match string."
                ));
            }
            (other, _) => return invalid(format!("Unknown match type {other}")),
        };
        filter.insert(kind, wanted);
    }
    if filter.contains_key(IP) && filter.len() > 1 {
        return invalid(
            "Invalid entity filter component combination. IP filter component should not be used with user or \
             clientId filter component."
                .to_owned(),
        );
    }
    Ok(filter)
}

fn matching(image: &ClientQuotasImage, filter: &SortedMap<&str, Match>, strict: bool) -> Vec<EntryData> {
    let passes = |entity: &QuotaEntity| {
        let parts = filter.iter().all(|(kind, wanted)| match (entity.part(kind), wanted) {
            (None, _) => false,
            (Some(_), Match::Specified) => true,
            (Some(name), Match::Default) => name.is_none(),
            (Some(name), Match::Exact(wanted)) => name == Some(wanted),
        });
        // An empty strict filter matches nothing, because every entity has at least one component.
        parts && (!strict || entity.parts().len() == filter.len())
    };
    let entities = image.iter().filter(|(entity, _)| passes(entity));
    hash_map_order(entities, |(entity, _)| entity_hash_code(entity))
        .into_iter()
        .map(|(entity, quotas)| {
            let parts = entity.parts().map(|(kind, name)| {
                EntityData::default().with_entity_type(kind.clone()).with_entity_name(name.cloned())
            });
            let values = hash_map_order(quotas.iter(), |(key, _)| java_hash_code(key))
                .into_iter()
                .map(|(key, value)| ValueData::default().with_key(key.clone()).with_value(value.get()));
            EntryData::default().with_entity(parts.collect()).with_values(values.collect())
        })
        .collect()
}
