//! Client quotas (`ClientQuotaControlManager`).

use std::net::IpAddr;

use klamm_common::Rejection;
use klamm_metadata::quotas::{
    CLIENT_ID, CONNECTION_CREATION_RATE, CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, IP,
    PRODUCER_BYTE_RATE, REQUEST_PERCENTAGE, USER, quota_record,
};
use klamm_metadata::{ClientQuotasImage, MetadataRecord, QuotaEntity};
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

/// The type of a quota value (`ConfigDef.Type`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ValueType {
    Int,
    Long,
    Double,
}

/// Returns the records that set an entity's quotas. A value of `None` removes the quota.
pub(crate) fn alter(
    image: &ClientQuotasImage,
    entity: &QuotaEntity,
    values: &SortedMap<StrBytes, Option<f64>>,
) -> Result<Vec<MetadataRecord>, Rejection> {
    validate_entity(entity)?;
    let mut records = Vec::new();
    for (key, value) in values {
        let current = image.value(entity, key);
        match value {
            None if current.is_none() => continue,
            None => {}
            Some(value) => {
                validate_value(entity, key, *value)?;
                if current == Some(*value) {
                    continue;
                }
            }
        }
        records.push(quota_record(entity, key.clone(), *value).into());
    }
    Ok(records)
}

fn invalid(message: impl Into<StrBytes>) -> Rejection {
    Rejection::from_message(ErrorCode::InvalidRequest, message)
}

fn validate_entity(entity: &QuotaEntity) -> Result<(), Rejection> {
    if entity.parts().len() == 0 {
        return Err(invalid("Invalid empty client quota entity"));
    }
    for (kind, name) in entity.parts() {
        if ![USER, CLIENT_ID, IP].contains(&&**kind) {
            return Err(invalid(format!("Unhandled client quota entity type: {kind}")));
        }
        if name.is_some_and(|name| name.is_empty()) {
            return Err(invalid(format!("Empty {kind} not supported")));
        }
    }
    let Some(ip) = entity.part(IP) else { return Ok(()) };
    if entity.parts().len() > 1 {
        // Kafka's exact message, including the missing space.
        return Err(invalid(
            "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId",
        ));
    }
    match ip {
        // Kafka resolves host names here, but klamm must not do DNS lookups.
        Some(ip) if ip.parse::<IpAddr>().is_err() => {
            Err(invalid(format!("{ip} is not a valid IP or resolvable host.")))
        }
        _ => Ok(()),
    }
}

fn validate_value(entity: &QuotaEntity, key: &StrBytes, value: f64) -> Result<(), Rejection> {
    let value_type = match (&**key, entity.part(IP).is_some()) {
        (PRODUCER_BYTE_RATE | CONSUMER_BYTE_RATE, false) => ValueType::Long,
        (CONTROLLER_MUTATION_RATE | REQUEST_PERCENTAGE, false) => ValueType::Double,
        (CONNECTION_CREATION_RATE, true) => ValueType::Int,
        _ => return Err(invalid(format!("Invalid configuration key {key}"))),
    };
    if value <= 0.0 {
        return Err(invalid(format!("Quota {key} must be greater than 0")));
    }
    let max = match value_type {
        ValueType::Int => Some((f64::from(i32::MAX), "an INT")),
        ValueType::Long => Some((i64::MAX as f64, "a LONG")),
        ValueType::Double => None,
    };
    if let Some((max, name)) = max {
        if value > max {
            return Err(invalid(format!("Proposed value for {key} is too large for {name}.")));
        }
        if (value % 1.0).abs() > 1e-6 {
            return Err(invalid(format!("{key} cannot be a fractional value.")));
        }
    }
    Ok(())
}
