//! The handlers of `/associations`, which Confluent's serializers use to find a topic's subject.

use klamm_sorted::SortedSet;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::Call;
use crate::deletion;
use crate::error::{Code, Error};
use crate::http::Reply;
use crate::store::{Association, Lifecycle, Operation};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CreateRequest {
    resource_name: Option<String>,
    resource_namespace: Option<String>,
    resource_id: Option<String>,
    resource_type: Option<String>,
    associations: Option<Vec<Item>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Item {
    subject: Option<String>,
    association_type: Option<String>,
    lifecycle: Option<Lifecycle>,
    frozen: Option<bool>,
    schema: Option<IgnoredAny>,
}

impl Call<'_, '_> {
    pub(super) fn create_associations(&mut self) -> Result<Reply, Error> {
        let request: CreateRequest = self.request.json()?;
        let mut created: Vec<Association> = Vec::new();
        for item in request.associations.iter().flatten() {
            let association = self.parse_association(&request, item)?;
            self.check_association(&association, &created)?;
            if !created.contains(&association) {
                created.push(association);
            }
        }
        let first = created.first().ok_or_else(|| invalid("\"associations\" is missing or empty"))?;
        let items = created.iter().map(|it| {
            json!({
                "subject": it.subject,
                "associationType": it.association_type,
                "lifecycle": it.lifecycle,
                "frozen": false,
            })
        });
        let reply = json!({
            "resourceName": first.resource_name,
            "resourceNamespace": first.resource_namespace,
            "resourceId": first.resource_id,
            "resourceType": first.resource_type,
            "associations": items.collect::<Value>(),
        });
        if !self.query.flag("dryRun") {
            self.writer.apply(created.into_iter().map(|association| Operation::Associate { association }))?;
        }
        Ok(Reply::Json(reply))
    }

    fn parse_association(&self, request: &CreateRequest, item: &Item) -> Result<Association, Error> {
        if item.frozen == Some(true) || item.schema.is_some() {
            return Err(Error::unsupported("associations that are frozen or include a schema"));
        }
        let required = |value: &Option<String>, name: &str| {
            let value = value.clone().filter(|value| !value.is_empty());
            value.ok_or_else(|| invalid(format!("\"{name}\" is missing or empty")))
        };
        let association_type = item.association_type.as_deref().unwrap_or("value");
        if !["key", "value"].contains(&association_type) {
            return Err(invalid(format!("the associationType is '{association_type}'; use key or value")));
        }
        Ok(Association {
            subject: self.qualify(&required(&item.subject, "subject")?),
            resource_name: required(&request.resource_name, "resourceName")?,
            resource_namespace: required(&request.resource_namespace, "resourceNamespace")?,
            resource_id: required(&request.resource_id, "resourceId")?,
            resource_type: request.resource_type.as_deref().unwrap_or("topic").to_owned(),
            association_type: association_type.to_owned(),
            lifecycle: item.lifecycle.unwrap_or(Lifecycle::Weak),
        })
    }

    /// Checks `new` against the stored associations and the earlier ones of its request.
    fn check_association(&self, new: &Association, earlier: &[Association]) -> Result<(), Error> {
        let Association { subject, resource_id, association_type, .. } = new;
        self.store().check_writable(subject)?;
        for old in self.store().associations().chain(earlier).filter(|old| *old != new) {
            if (&old.resource_id, &old.association_type) == (resource_id, association_type) {
                return Err(Code::ResourceAlreadyAssociated.error(format!(
                    "The resource '{resource_id}' already has a {association_type} association; delete it"
                )));
            }
            if old.subject == *subject && [old.lifecycle, new.lifecycle].contains(&Lifecycle::Strong) {
                return Err(Code::SubjectAssociated.error(format!(
                    "Subject '{subject}' is already associated with '{}', and a STRONG association must be \
                     its only one",
                    old.resource_name
                )));
            }
        }
        let missing =
            || Code::NoActiveVersion.error(format!("Subject '{subject}' has no version; register one first"));
        self.store().latest(subject).map(drop).ok_or_else(missing)
    }

    pub(super) fn associations_of_subject(&self, name: &str) -> Result<Reply, Error> {
        let subject = self.qualify(name);
        self.list_associations(|association| association.subject == subject)
    }

    pub(super) fn associations_of_resource_id(&self, id: &str) -> Result<Reply, Error> {
        self.list_associations(|association| association.resource_id == id)
    }

    /// Lists a resource's associations. The namespace `-` stands for any.
    pub(super) fn associations_of_resource(&self, namespace: &str, name: &str) -> Result<Reply, Error> {
        self.list_associations(|it| {
            it.resource_name == name && (namespace == "-" || it.resource_namespace == namespace)
        })
    }

    fn list_associations(&self, select: impl Fn(&Association) -> bool) -> Result<Reply, Error> {
        let listed =
            self.queried_associations().filter(|association| select(association)).map(|association| {
                let mut object = json!(association);
                object["frozen"] = json!(false);
                object
            });
        self.query.limited_page(listed).map(Reply::json)
    }

    /// Returns the associations that have the types and the lifecycle in the query.
    fn queried_associations(&self) -> impl Iterator<Item = &Association> {
        let allows = |name: &str, value: &str| {
            let mut allowed = self.query.all(name).filter(|allowed| !allowed.is_empty()).peekable();
            allowed.peek().is_none() || allowed.any(|allowed| allowed.eq_ignore_ascii_case(value))
        };
        self.store().associations().filter(move |it| {
            allows("resourceType", &it.resource_type)
                && allows("associationType", &it.association_type)
                && allows("lifecycle", if it.lifecycle == Lifecycle::Strong { "STRONG" } else { "WEAK" })
        })
    }

    /// Deletes a resource's associations. With `cascadeLifecycle`, the subjects of the strong ones
    /// are permanently deleted too.
    pub(super) fn delete_associations(&mut self, id: &str) -> Result<Reply, Error> {
        let deleted: Vec<_> =
            self.queried_associations().filter(|it| it.resource_id == id).cloned().collect();
        let cascade = self.query.flag("cascadeLifecycle");
        let owned = deleted.iter().filter(|it| cascade && it.lifecycle == Lifecycle::Strong);
        let owned: SortedSet<_> = owned.map(|association| association.subject.clone()).collect();
        for association in &deleted {
            self.store().check_writable(&association.subject)?;
        }
        for subject in &owned {
            let versions: Vec<_> = self.store().versions(subject, true).collect();
            deletion::check_unreferenced(self.store(), &versions, true)?;
        }
        if self.query.flag("dryRun") {
            return Ok(Reply::NoContent);
        }
        self.writer.apply(deleted.into_iter().map(
            |Association { resource_id, association_type, .. }| Operation::Dissociate {
                resource_id,
                association_type,
            },
        ))?;
        for subject in &owned {
            deletion::delete_subject(self.writer, subject, false)?;
            deletion::delete_subject(self.writer, subject, true)?;
        }
        Ok(Reply::NoContent)
    }
}

fn invalid(reason: impl std::fmt::Display) -> Error {
    Code::InvalidAssociation.error(format!("Invalid association: {reason}"))
}
