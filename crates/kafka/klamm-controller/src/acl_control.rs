//! ACL creation and deletion (`AclControlManager`, plus the validation in `AclApis`).

use klamm_common::{Rejection, Rng};
use klamm_metadata::acl::{AclFilter, CLUSTER_NAME, Subnet};
use klamm_metadata::record::RemoveAccessControlEntryRecord;
use klamm_metadata::{
    Acl, AclOperation, AclPermission, AclsImage, MetadataRecord, PatternType, ResourceType,
};
use klamm_sorted::SortedSet;
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::{ErrorCode, KafkaVersion, StrBytes, Uuid};

use crate::raft::MAX_RECORDS_PER_BATCH;

/// Adds a record for each requested ACL that is valid and does not exist yet. Returns the error, if
/// any, for each requested ACL.
pub(crate) fn create(
    image: &AclsImage,
    release: KafkaVersion,
    rng: &mut Rng,
    requested: &[AclCreation],
    records: &mut Vec<MetadataRecord>,
) -> Vec<Option<Rejection>> {
    let mut new = SortedSet::new();
    let mut create = |requested| {
        let acl = parse_acl(requested, release)?;
        if !image.contains(&acl) && !new.contains(&acl) {
            records.push(acl.record(new_id(image, rng)).into());
            new.insert(acl);
        }
        Ok(())
    };
    requested.iter().map(|requested| create(requested).err()).collect()
}

fn new_id(image: &AclsImage, rng: &mut Rng) -> Uuid {
    loop {
        let id = rng.uuid();
        if image.get(id).is_none() {
            return id;
        }
    }
}

fn parse_acl(requested: &AclCreation, release: KafkaVersion) -> Result<Acl, Rejection> {
    let resource = ResourceType::from_code(requested.resource_type);
    let name = &requested.resource_name;
    if resource == Some(ResourceType::Cluster) && **name != *CLUSTER_NAME {
        return Err(invalid(format!("The only valid name for the CLUSTER resource is {CLUSTER_NAME}")));
    }
    if name.is_empty() {
        return Err(invalid("Invalid empty resource name"));
    }
    let unknown = |field| invalid(format!("Invalid {field} UNKNOWN"));
    let acl = Acl {
        resource: resource.ok_or_else(|| unknown("resourceType"))?,
        pattern: PatternType::from_code(requested.resource_pattern_type)
            .ok_or_else(|| unknown("patternType"))?,
        name: name.clone(),
        operation: AclOperation::from_code(requested.operation).ok_or_else(|| unknown("operation"))?,
        permission: AclPermission::from_code(requested.permission_type)
            .ok_or_else(|| unknown("permissionType"))?,
        principal: requested.principal.clone(),
        host: requested.host.clone(),
    };
    if !acl.principal.contains(':') {
        return Err(invalid(format!(
            "Could not parse principal from `{}` (no colon is present separating the principal type from the \
             principal name)",
            acl.principal
        )));
    }
    // Older releases accept any string as a host.
    if release >= KafkaVersion::V4_4 {
        check_host(&acl.host)?;
    }
    Ok(acl)
}

fn check_host(host: &StrBytes) -> Result<(), Rejection> {
    if host.is_empty() {
        return Err(invalid("Host pattern cannot be null or empty"));
    }
    match Subnet::parse(host) {
        Err(reason) if host.contains('/') => {
            Err(invalid(format!("Invalid CIDR notation '{host}': {reason}")))
        }
        _ => Ok(()),
    }
}

/// Adds one removal record for each ACL that matches a filter. Returns the matching ACLs, or an
/// error, for each filter.
///
/// # Errors
///
/// Returns an error, and removes nothing, if too many ACLs match for one request.
pub(crate) fn delete<'a>(
    image: &'a AclsImage,
    filters: &[DeleteAclsFilter],
    records: &mut Vec<MetadataRecord>,
) -> Result<Vec<Result<Vec<&'a Acl>, Rejection>>, Rejection> {
    let mut ids = SortedSet::new();
    let mut results = Vec::with_capacity(filters.len());
    for filter in filters.iter().map(AclFilter::from) {
        if filter.is_pattern_unknown() {
            results.push(Err(invalid("Unknown patternFilter.")));
            continue;
        }
        if filter.is_entry_unknown() {
            results.push(Err(invalid("Unknown entryFilter.")));
            continue;
        }
        let mut matched = Vec::new();
        for (id, acl) in image.iter().filter(|(_, acl)| filter.matches(acl)) {
            if ids.len() >= MAX_RECORDS_PER_BATCH {
                return Err(invalid(format!(
                    "Cannot remove more than {MAX_RECORDS_PER_BATCH} acls in a single delete operation."
                )));
            }
            ids.insert(id);
            matched.push(&**acl);
        }
        results.push(Ok(matched));
    }
    records.extend(ids.into_iter().map(|id| RemoveAccessControlEntryRecord { id }.into()));
    Ok(results)
}

fn invalid(message: impl Into<StrBytes>) -> Rejection {
    Rejection::from_message(ErrorCode::InvalidRequest, message)
}
