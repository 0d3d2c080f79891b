//! The handlers of `/schemas`: schemas by id and by GUID.

use klamm_sorted::SortedSet;
use serde_json::json;

use super::Call;
use crate::error::Error;
use crate::http::Reply;
use crate::store::{Guid, Version, schema_not_found};

impl Call<'_, '_> {
    pub(super) fn list_schemas(&self) -> Result<Reply, Error> {
        let (deleted, latest_only) = (self.query.flag("deleted"), self.query.flag("latestOnly"));
        if self.query.get("ruleType").is_some_and(|rule_type| !rule_type.is_empty()) {
            return Err(Error::unsupported("data contracts (ruleType)"));
        }
        let is_latest = |version: &Version| {
            let latest = self.store().versions(&version.subject, deleted).next_back();
            latest.is_some_and(|latest| latest.number == version.number)
        };
        let listed =
            self.with_prefix().filter(|it| (deleted || !it.deleted) && (!latest_only || is_latest(it)));
        let described =
            self.query.limited_page(listed)?.into_iter().map(|version| self.describe(version, &[]));
        described.collect::<Result<_, _>>().map(Reply::Json)
    }

    /// Returns a version with this id, in the context of the parameter `subject`.
    fn by_id(&self, id: &str) -> Result<&Version, Error> {
        let id: i32 = id.parse().map_err(|_| self.not_found())?;
        let hint = self.subject(self.query.get("subject").unwrap_or_default());
        self.store().by_id(u32::try_from(id).map_err(|_| schema_not_found(id))?, &hint)
    }

    pub(super) fn get_schema(&self, id: &str) -> Result<Reply, Error> {
        let version = self.by_id(id)?;
        let mut schema = self.describe(version, &["id"])?;
        if self.query.flag("fetchMaxId") {
            schema["maxId"] = json!(self.store().max_id(version.subject.context()));
        }
        Ok(Reply::Json(schema))
    }

    pub(super) fn get_schema_text(&self, id: &str) -> Result<Reply, Error> {
        self.text(self.by_id(id)?).map(Reply::Text)
    }

    /// Returns the versions with this id, with the soft-deleted ones if the request has `deleted`.
    fn users_of_id(&self, id: &str) -> Result<impl Iterator<Item = &Version>, Error> {
        let (version, deleted) = (self.by_id(id)?, self.query.flag("deleted"));
        let users = self.store().with_id(version.id, version.subject.context());
        Ok(users.filter(move |version| deleted || !version.deleted))
    }

    pub(super) fn subjects_of_id(&self, id: &str) -> Result<Reply, Error> {
        let subjects: SortedSet<_> = self.users_of_id(id)?.map(|version| &version.subject).collect();
        self.query.page(subjects).map(Reply::json)
    }

    pub(super) fn versions_of_id(&self, id: &str) -> Result<Reply, Error> {
        let versions = self.users_of_id(id)?.map(|it| json!({"subject": it.subject, "version": it.number}));
        self.query.page(versions).map(Reply::json)
    }

    fn by_guid(&self, guid: &str) -> Result<&Version, Error> {
        self.store().by_guid(Guid::parse(guid).ok_or_else(|| schema_not_found(guid))?)
    }

    pub(super) fn get_by_guid(&self, guid: &str) -> Result<Reply, Error> {
        self.describe(self.by_guid(guid)?, &["subject", "version", "id"]).map(Reply::Json)
    }

    pub(super) fn ids_of_guid(&self, guid: &str) -> Result<Reply, Error> {
        let versions = self.store().with_guid(self.by_guid(guid)?.definition.guid);
        let ids: SortedSet<_> = versions.map(|version| (version.subject.context(), version.id)).collect();
        self.query
            .page(ids.iter().map(|(context, id)| json!({"context": context, "id": id})))
            .map(Reply::json)
    }
}
