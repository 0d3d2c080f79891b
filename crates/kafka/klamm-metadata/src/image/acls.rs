//! ACLs (`AclsImage`), indexed for fast lookup by resource (`AclCache`).

use std::ops::Bound;
use std::sync::Arc;

use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use crate::acl::{Acl, PatternType, ResourceType, WILDCARD};
use crate::delta::MetadataDelta;
use crate::record::{AccessControlEntryRecord, MetadataError, RemoveAccessControlEntryRecord};

/// The ACLs of one resource pattern, sorted, by principal.
pub type PatternAcls = SortedMap<StrBytes, Vec<Arc<Acl>>>;

/// The resource patterns of one resource type.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct Patterns {
    literal: SortedMap<StrBytes, PatternAcls>,
    prefixed: SortedMap<StrBytes, PatternAcls>,
}

impl Patterns {
    const fn of(&self, pattern: PatternType) -> &SortedMap<StrBytes, PatternAcls> {
        match pattern {
            PatternType::Literal => &self.literal,
            PatternType::Prefixed => &self.prefixed,
        }
    }

    const fn of_mut(&mut self, pattern: PatternType) -> &mut SortedMap<StrBytes, PatternAcls> {
        match pattern {
            PatternType::Literal => &mut self.literal,
            PatternType::Prefixed => &mut self.prefixed,
        }
    }
}

/// All ACLs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AclsImage {
    by_id: SortedMap<Uuid, Arc<Acl>>,
    by_resource: SortedMap<ResourceType, Patterns>,
}

impl AclsImage {
    pub const fn len(&self) -> usize {
        self.by_id.len()
    }

    pub const fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// Returns every ACL with its id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (Uuid, &Arc<Acl>)> {
        self.by_id.iter().map(|(id, acl)| (*id, acl))
    }

    pub fn get(&self, id: Uuid) -> Option<&Arc<Acl>> {
        self.by_id.get(&id)
    }

    /// Whether an identical ACL exists.
    pub fn contains(&self, acl: &Acl) -> bool {
        let patterns = self.by_resource.get(&acl.resource).map(|patterns| patterns.of(acl.pattern));
        let same = patterns.and_then(|patterns| patterns.get(&acl.name)?.get(&acl.principal));
        same.is_some_and(|acls| acls.iter().any(|other| **other == *acl))
    }

    /// Returns every pattern of a resource type, with its ACLs.
    pub fn patterns(
        &self,
        resource: ResourceType,
    ) -> impl Iterator<Item = (PatternType, &StrBytes, &PatternAcls)> {
        self.by_resource.get(&resource).into_iter().flat_map(|patterns| {
            [PatternType::Literal, PatternType::Prefixed].into_iter().flat_map(|pattern| {
                patterns.of(pattern).iter().map(move |(name, acls)| (pattern, name, acls))
            })
        })
    }

    /// Returns the ACLs of every pattern that matches a resource: its literal name, `*`, and each
    /// prefix of its name.
    pub fn matching<'a>(
        &'a self,
        resource: ResourceType,
        name: &'a str,
    ) -> impl Iterator<Item = &'a PatternAcls> {
        let exact = self.by_resource.get(&resource).into_iter().flat_map(move |patterns| {
            let wildcard = (name != WILDCARD).then(|| patterns.literal.get(WILDCARD.as_bytes())).flatten();
            let literal = patterns.literal.get(name.as_bytes());
            literal.into_iter().chain(wildcard)
        });
        exact.chain(self.matching_prefixes(resource, name))
    }

    /// Returns the ACLs of every prefixed pattern that matches a name, including the full name as a
    /// prefix.
    pub fn matching_prefixes<'a>(
        &'a self,
        resource: ResourceType,
        name: &'a str,
    ) -> impl Iterator<Item = &'a PatternAcls> {
        let patterns = self.by_resource.get(&resource).map(|patterns| &patterns.prefixed);
        patterns.into_iter().flat_map(|patterns| Prefixes { patterns, rest: Some(name.as_bytes()) })
    }

    pub(crate) fn add(
        &mut self,
        record: &AccessControlEntryRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let replay_error = |reason| MetadataError::replay("AccessControlEntryRecord", reason);
        let acl = Acl::from_record(record).ok_or_else(|| replay_error("an invalid ACL enum code"))?;
        if self.by_id.contains_key(&record.id) {
            return Err(replay_error("a duplicate ACL id"));
        }
        let acl = Arc::new(acl);
        let patterns = self.by_resource.entry(acl.resource).or_default().of_mut(acl.pattern);
        let principal_acls = patterns.entry(acl.name.clone()).or_default().entry(acl.principal.clone());
        // Keep the list sorted, so that images with the same ACLs compare equal.
        let principal_acls = principal_acls.or_default();
        let at = principal_acls.partition_point(|other| *other < acl);
        principal_acls.insert(at, Arc::clone(&acl));
        self.by_id.insert(record.id, acl);
        delta.acls.insert(record.id);
        Ok(())
    }

    pub(crate) fn remove(
        &mut self,
        record: &RemoveAccessControlEntryRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let unknown = || MetadataError::replay("RemoveAccessControlEntryRecord", "an unknown ACL");
        let acl = self.by_id.remove(&record.id).ok_or_else(unknown)?;
        delta.acls.insert(record.id);
        let Some(resource) = self.by_resource.get_mut(&acl.resource) else { return Ok(()) };
        let patterns = resource.of_mut(acl.pattern);
        if let Some(principals) = patterns.get_mut(&acl.name) {
            if let Some(acls) = principals.get_mut(&acl.principal) {
                acls.retain(|other| !Arc::ptr_eq(other, &acl));
                if acls.is_empty() {
                    principals.remove(&acl.principal);
                }
            }
            if principals.is_empty() {
                patterns.remove(&acl.name);
            }
        }
        if resource.literal.is_empty() && resource.prefixed.is_empty() {
            self.by_resource.remove(&acl.resource);
        }
        Ok(())
    }

    /// Returns the records that recreate this image.
    pub(crate) fn records(&self) -> impl Iterator<Item = AccessControlEntryRecord> {
        self.iter().map(|(id, acl)| acl.record(id))
    }
}

/// An iterator over the patterns that are prefixes of a name, longest first. It skips prefix
/// lengths that cannot match, so it stays fast with many patterns.
struct Prefixes<'a> {
    patterns: &'a SortedMap<StrBytes, PatternAcls>,
    /// The longest prefix that has not been searched yet.
    rest: Option<&'a [u8]>,
}

impl<'a> Iterator for Prefixes<'a> {
    type Item = &'a PatternAcls;

    fn next(&mut self) -> Option<Self::Item> {
        while let Some(rest) = self.rest {
            let range = (Bound::Unbounded, Bound::Included(rest));
            let (pattern, acls) = self.patterns.range::<[u8]>(range).next_back()?;
            let pattern = pattern.as_bytes();
            let common = rest.iter().zip(pattern).take_while(|(a, b)| a == b).count();
            if common == pattern.len() {
                self.rest = common.checked_sub(1).map(|shorter| &rest[..shorter]);
                return Some(acls);
            }
            self.rest = Some(&rest[..common]);
        }
        None
    }
}
