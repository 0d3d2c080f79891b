//! Soft and permanent deletion of versions and subjects.

use std::cmp::Reverse;

use klamm_sorted::DynSort as _;

use crate::error::{Code, Error};
use crate::store::{Operation, Store, Subject, Version};
use crate::writer::Writer;

/// Deletes a version, or the latest one if `number` is `None`, and returns its number.
pub(crate) fn delete_version(
    writer: &mut Writer<'_>,
    subject: &Subject,
    number: Option<u32>,
    permanent: bool,
) -> Result<u32, Error> {
    let store = writer.store();
    let number = number.or_else(|| Some(store.versions(subject, permanent).next_back()?.number));
    let version = store.version(subject, number, true)?;
    let number = version.number;
    store.check_writable(subject)?;
    if permanent && !version.deleted {
        return Err(Code::VersionNotSoftDeleted.error(format!(
            "Subject '{subject}' Version {number} was not deleted first before being permanently deleted"
        )));
    }
    if !permanent && version.deleted {
        return Err(Code::VersionSoftDeleted.error(format!(
            "Subject '{subject}' Version {number} was soft deleted. Set permanent=true to delete permanently"
        )));
    }
    check_unreferenced(store, &[version], permanent)?;
    if !permanent && store.versions(subject, false).count() == 1 {
        check_unassociated(store, subject)?;
    }
    writer.apply([version.deletion(permanent)])?;
    Ok(number)
}

/// Deletes a subject, and returns the numbers of the versions that this deleted.
pub(crate) fn delete_subject(
    writer: &mut Writer<'_>,
    subject: &Subject,
    permanent: bool,
) -> Result<Vec<u32>, Error> {
    let store = writer.store();
    store.require(subject, true)?;
    store.check_writable(subject)?;
    match (permanent, store.latest(subject)) {
        (true, Some(_)) => {
            let message =
                format!("Subject '{subject}' was not deleted first before being permanently deleted");
            return Err(Code::SubjectNotSoftDeleted.error(message));
        }
        (false, None) => {
            let message =
                format!("Subject '{subject}' was soft deleted. Set permanent=true to delete permanently");
            return Err(Code::SubjectSoftDeleted.error(message));
        }
        _ => {}
    }
    check_unassociated(store, subject)?;
    let mut versions: Vec<_> = store.versions(subject, permanent).collect();
    check_unreferenced(store, &versions, permanent)?;
    let numbers = versions.iter().map(|version| version.number).collect();

    // Referring versions go first, so that every prefix of the journal is consistent.
    versions.dyn_sort_by_key(|version| Reverse(version.definition.depth));
    let mut operations: Vec<_> = versions.iter().map(|version| version.deletion(permanent)).collect();
    if permanent && store.own_config(subject).is_some() {
        operations.push(Operation::SetConfig { scope: subject.clone(), config: None });
    }
    if permanent && store.own_mode(subject).is_some() {
        operations.push(Operation::SetMode { scope: subject.clone(), mode: None });
    }
    writer.apply(operations)?;
    Ok(numbers)
}

/// Returns an error if another version refers to one of `versions`. Soft-deleted versions count
/// only if `permanent`.
pub(crate) fn check_unreferenced(store: &Store, versions: &[&Version], permanent: bool) -> Result<(), Error> {
    for version in versions {
        let mut referrers = store.referrers(version).filter(|referrer| permanent || !referrer.deleted);
        let outside =
            referrers.find(|referrer| !versions.iter().any(|version| std::ptr::eq(*version, *referrer)));
        if let Some(referrer) = outside {
            return Err(Code::ReferenceExists.error(format!(
                "One or more references exist to version {} of subject '{}'; {}delete version {} of subject \
                 '{}' first",
                version.number,
                version.subject,
                if permanent { "permanently " } else { "" },
                referrer.number,
                referrer.subject,
            )));
        }
    }
    Ok(())
}

fn check_unassociated(store: &Store, subject: &Subject) -> Result<(), Error> {
    match store.associations().find(|association| association.subject == *subject) {
        Some(association) => Err(Code::SubjectAssociated.error(format!(
            "Subject '{subject}' is associated with the {} '{}'; delete the association first",
            association.resource_type, association.resource_name
        ))),
        None => Ok(()),
    }
}
