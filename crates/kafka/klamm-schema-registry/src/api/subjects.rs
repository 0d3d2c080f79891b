//! The handlers of `/subjects` and `/compatibility`.

use klamm_sorted::{SortedMap, SortedSet};
use serde_json::json;

use super::Call;
use crate::deletion;
use crate::error::{Code, Error};
use crate::http::Reply;
use crate::registration::{self, Match, SchemaRequest};
use crate::store::{Subject, Version};

impl Call<'_, '_> {
    pub(super) fn list_subjects(&self) -> Result<Reply, Error> {
        // A subject is deleted if all of its versions are.
        let mut subjects: SortedMap<&Subject, bool> = SortedMap::new();
        for version in self.with_prefix() {
            *subjects.entry(&version.subject).or_insert(true) &= version.deleted;
        }
        let listed = subjects.into_iter().filter(|(_, deleted)| self.lists(*deleted));
        self.query.page(listed.map(|(subject, _)| subject)).map(Reply::json)
    }

    pub(super) fn list_versions(&self, name: &str) -> Result<Reply, Error> {
        let subject = self.subject(name);
        self.store().require(&subject, self.lists(true))?;
        let listed = self.store().versions(&subject, true).filter(|version| self.lists(version.deleted));
        let negative = self.query.flag("deletedAsNegative");
        let sign = |version: &Version| if negative && version.deleted { -1 } else { 1 };
        self.query.page(listed.map(|version| sign(version) * i64::from(version.number))).map(Reply::json)
    }

    /// Returns whether the parameters `deleted` and `deletedOnly` select an item.
    fn lists(&self, deleted: bool) -> bool {
        if self.query.flag("deletedOnly") { deleted } else { !deleted || self.query.flag("deleted") }
    }

    fn version(&self, name: &str, version: &str) -> Result<&Version, Error> {
        self.store().version(&self.subject(name), parse_version(version)?, self.query.flag("deleted"))
    }

    pub(super) fn get_version(&self, name: &str, version: &str) -> Result<Reply, Error> {
        self.describe(self.version(name, version)?, &[]).map(Reply::Json)
    }

    pub(super) fn get_version_text(&self, name: &str, version: &str) -> Result<Reply, Error> {
        self.text(self.version(name, version)?).map(Reply::Text)
    }

    pub(super) fn referenced_by(&self, name: &str, version: &str) -> Result<Reply, Error> {
        let version = self.store().version(&self.subject(name), parse_version(version)?, true)?;
        let referrers = self.store().referrers(version).filter(|referrer| !referrer.deleted);
        self.query
            .limited_page(referrers.map(|referrer| referrer.id).collect::<SortedSet<_>>())
            .map(Reply::json)
    }

    pub(super) fn latest_with_metadata(&self, name: &str) -> Result<Reply, Error> {
        let (subject, deleted) = (self.subject(name), self.query.flag("deleted"));
        self.store().require(&subject, deleted)?;
        let wanted: Vec<_> = self.query.all("key").zip(self.query.all("value")).collect();
        let found = self.store().versions(&subject, deleted).rfind(|version| {
            let properties = &version.definition.content.metadata.properties;
            wanted.iter().all(|(key, value)| properties.get(*key).is_some_and(|stored| stored == value))
        });
        let missing =
            || Code::SchemaNotFound.error(format!("No version of '{subject}' has the metadata {wanted:?}"));
        self.describe(found.ok_or_else(missing)?, &[]).map(Reply::Json)
    }

    pub(super) fn register(&mut self, name: &str) -> Result<Reply, Error> {
        let (subject, request) = (self.subject(name), self.request.json()?);
        let found = registration::register(self.writer, &subject, &request, self.query.flag("normalize"))?;
        self.describe_match(&found, &["subject"])
    }

    pub(super) fn look_up(&self, name: &str) -> Result<Reply, Error> {
        let (subject, request) = (self.subject(name), self.request.json()?);
        let (normalize, deleted) = (self.query.flag("normalize"), self.query.flag("deleted"));
        self.describe_match(
            &registration::look_up(self.store(), &subject, &request, normalize, deleted)?,
            &[],
        )
    }

    /// Describes a match. Confluent's registry adds `ts` and `deleted` only to an inexact one.
    fn describe_match(&self, found: &Match, omitted: &[&str]) -> Result<Reply, Error> {
        let state: &[&str] = if found.identical { &["ts", "deleted"] } else { &[] };
        self.describe(&found.version, &[omitted, state].concat()).map(Reply::Json)
    }

    pub(super) fn delete_subject(&mut self, name: &str) -> Result<Reply, Error> {
        let subject = self.subject(name);
        deletion::delete_subject(self.writer, &subject, self.query.flag("permanent")).map(Reply::json)
    }

    pub(super) fn delete_version(&mut self, name: &str, version: &str) -> Result<Reply, Error> {
        let (subject, number) = (self.subject(name), parse_version(version)?);
        deletion::delete_version(self.writer, &subject, number, self.query.flag("permanent")).map(Reply::json)
    }

    /// Tests a schema against one version, or against those that a registration would check.
    pub(super) fn test_compatibility(&self, name: &str, version: Option<&str>) -> Result<Reply, Error> {
        let (store, subject) = (self.store(), self.subject(name));
        let request: SchemaRequest = self.request.json()?;
        let earlier: Vec<&Version> = match version.map(parse_version).transpose()? {
            None => store.versions(&subject, false).collect(),
            Some(None) => store.latest(&subject).into_iter().collect(),
            Some(Some(number)) => {
                let missing = |_| Code::VersionNotFound.error(format!("Version {number} not found."));
                vec![store.version(&subject, Some(number), false).map_err(missing)?]
            }
        };
        let verbose = self.query.flag("verbose");
        let messages = match request.parse(store, &subject, self.query.flag("normalize"), false) {
            Ok(parsed) => {
                let new = request.complete(store, &subject, &parsed);
                registration::incompatibilities(&store.config(&subject), &new, earlier.into_iter())?
            }
            Err(error) if verbose && error.is(Code::InvalidSchema) => vec![error.to_string()],
            Err(error) => return Err(error),
        };
        let mut result = json!({"is_compatible": messages.is_empty()});
        if verbose {
            result["messages"] = json!(messages);
        }
        Ok(Reply::Json(result))
    }
}

/// Parses the version in a path. `None` is the latest one.
fn parse_version(text: &str) -> Result<Option<u32>, Error> {
    match text.trim().parse::<i32>() {
        Ok(number @ 1..) => Ok(Some(number.unsigned_abs())),
        Ok(-1) => Ok(None),
        Err(_) if text.trim().eq_ignore_ascii_case("latest") => Ok(None),
        _ => Err(Code::InvalidVersion.error(format!(
            "The specified version '{text}' is not a valid version id. Allowed values are between \
             [1, 2^31-1] and the string \"latest\""
        ))),
    }
}
