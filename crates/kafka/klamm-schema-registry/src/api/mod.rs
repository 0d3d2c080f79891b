//! The routes of Confluent's REST API.

mod associations;
mod schemas;
mod settings;
mod subjects;

use serde_json::{Value, json};

use crate::error::{Code, Error};
use crate::http::{Query, Reply, Request};
use crate::schema::SchemaType;
use crate::store::{DEFAULT_CONTEXT, Operation, Store, Subject, Version, context_name};
use crate::writer::Writer;

/// A request that is being handled.
struct Call<'a, 'w> {
    writer: &'a mut Writer<'w>,
    request: &'a Request<'a>,
    query: Query,
    /// The context of a path that starts with `/contexts/{context}`.
    context: Option<String>,
}

/// The outcome of routing: `None` if the path does not support the method.
type Routed = Option<Result<Reply, Error>>;

pub(crate) fn handle(writer: &mut Writer<'_>, request: &Request<'_>) -> Result<Reply, Error> {
    request.check_size()?;
    let segments = request.segments()?;
    let segments: Vec<&str> = segments.iter().map(String::as_str).collect();
    let (context, path) = match segments.as_slice() {
        ["contexts", context, path @ ..] if !path.is_empty() => (Some(context_name(context)), path),
        path => (None, path),
    };
    let mut call = Call { writer, request, query: request.query(), context };
    let method = if request.method == "HEAD" { "GET" } else { request.method };
    call.route(method, path).unwrap_or_else(|| {
        let message = format!("The method {} is not allowed for {}", request.method, request.path());
        Err(Code::MethodNotAllowed.error(message))
    })
}

/// Evaluates the handler that is listed for a method, as a [`Routed`].
macro_rules! methods {
    ($method:expr; $($name:literal => $handler:expr),+) => {
        match $method {
            $($name => Some($handler),)+
            _ => None,
        }
    };
}

impl Call<'_, '_> {
    fn route(&mut self, method: &str, path: &[&str]) -> Routed {
        match *path {
            [] => methods!(method; "GET" => Ok(Reply::Json(json!({}))), "POST" => Ok(Reply::Json(json!({})))),
            ["subjects"] => methods!(method; "GET" => self.list_subjects()),
            ["subjects", name] => {
                methods!(method; "POST" => self.look_up(name), "DELETE" => self.delete_subject(name))
            }
            ["subjects", name, "metadata"] => methods!(method; "GET" => self.latest_with_metadata(name)),
            ["subjects", name, "versions"] => {
                methods!(method; "GET" => self.list_versions(name), "POST" => self.register(name))
            }
            ["subjects", name, "versions", version] => methods!(method;
                "GET" => self.get_version(name, version),
                "DELETE" => self.delete_version(name, version)),
            ["subjects", name, "versions", version, "schema"] => {
                methods!(method; "GET" => self.get_version_text(name, version))
            }
            ["subjects", name, "versions", version, "referencedby"] => {
                methods!(method; "GET" => self.referenced_by(name, version))
            }
            ["compatibility", "subjects", name, "versions"] => {
                methods!(method; "POST" => self.test_compatibility(name, None))
            }
            ["compatibility", "subjects", name, "versions", version] => {
                methods!(method; "POST" => self.test_compatibility(name, Some(version)))
            }
            ["schemas"] => methods!(method; "GET" => self.list_schemas()),
            ["schemas", "types"] => {
                let types = [SchemaType::Json, SchemaType::Protobuf, SchemaType::Avro];
                methods!(method; "GET" => Ok(Reply::json(types)))
            }
            ["schemas", "ids", id] => methods!(method; "GET" => self.get_schema(id)),
            ["schemas", "ids", id, "schema"] => methods!(method; "GET" => self.get_schema_text(id)),
            ["schemas", "ids", id, "subjects"] => methods!(method; "GET" => self.subjects_of_id(id)),
            ["schemas", "ids", id, "versions"] => methods!(method; "GET" => self.versions_of_id(id)),
            ["schemas", "guids", guid] => methods!(method; "GET" => self.get_by_guid(guid)),
            ["schemas", "guids", guid, "ids"] => methods!(method; "GET" => self.ids_of_guid(guid)),
            ["config"] | ["config", _] => {
                let scope = self.qualify(path.get(1).unwrap_or(&""));
                methods!(method;
                    "GET" => self.get_config(&scope),
                    "PUT" => self.update_config(scope),
                    "DELETE" => self.delete_config(scope))
            }
            ["mode"] | ["mode", _] => {
                let scope = self.qualify(path.get(1).unwrap_or(&""));
                methods!(method;
                    "GET" => self.get_mode(&scope),
                    "PUT" => self.update_mode(scope),
                    "DELETE" => self.delete_mode(scope))
            }
            ["contexts"] => methods!(method; "GET" => self.list_contexts()),
            ["contexts", name] => methods!(method; "DELETE" => self.delete_context(name)),
            ["associations"] => methods!(method; "POST" => self.create_associations()),
            ["associations", "subjects", name] => {
                methods!(method; "GET" => self.associations_of_subject(name))
            }
            ["associations", "resources", id] => methods!(method;
                "GET" => self.associations_of_resource_id(id),
                "DELETE" => self.delete_associations(id)),
            ["associations", "resources", namespace, name] => {
                methods!(method; "GET" => self.associations_of_resource(namespace, name))
            }
            ["subjects", _, "versions", _, "tags"] => {
                Some(Err(Error::unsupported("data contracts (schema tags)")))
            }
            ["dek-registry", ..] => Some(Err(Error::unsupported("field encryption (the DEK registry)"))),
            ["exporters", ..] => Some(Err(Error::unsupported("exporters (schema linking)"))),
            _ => Some(Err(self.not_found())),
        }
    }

    fn not_found(&self) -> Error {
        Code::NotFound.error(format!("The Schema Registry has no resource at {}", self.request.path()))
    }

    fn store(&self) -> &Store {
        self.writer.store()
    }

    /// Returns the subject with this name in the request's context.
    fn qualify(&self, name: &str) -> Subject {
        Subject::parse(name, self.context.as_deref().unwrap_or(DEFAULT_CONTEXT))
    }

    /// Like [`Call::qualify`], but follows an alias.
    fn subject(&self, name: &str) -> Subject {
        self.store().resolve_alias(self.qualify(name))
    }

    /// Returns the versions whose subjects start with the parameter `subjectPrefix`, in which
    /// `:*:` stands for every context.
    fn with_prefix(&self) -> impl Iterator<Item = &Version> {
        let prefix = self.query.get("subjectPrefix").unwrap_or(":*:");
        let everywhere = prefix.strip_prefix(":*:");
        let prefix = self.qualify(everywhere.unwrap_or(prefix));
        let any_context = everywhere.is_some() && self.context.is_none();
        self.store().all().filter(move |Version { subject, .. }| {
            (any_context || subject.context() == prefix.context())
                && subject.name().starts_with(prefix.name())
        })
    }

    /// Returns a schema's text in the form that the parameter `format` selects. A format that
    /// does not apply is ignored.
    fn text(&self, version: &Version) -> Result<String, Error> {
        let formatted = match self.query.get("format") {
            Some("serialized") => version.definition.schema()?.serialized(),
            Some("resolved") => version.definition.schema()?.resolved_text(),
            _ => None,
        };
        Ok(formatted.unwrap_or_else(|| version.definition.content.text.clone()))
    }

    /// Returns a version as a JSON object without the members in `omitted`.
    fn describe(&self, version: &Version, omitted: &[&str]) -> Result<Value, Error> {
        let mut object = json!(version.definition.content);
        object["schema"] = json!(self.text(version)?);
        let members = [
            ("subject", json!(version.subject)),
            ("version", json!(version.number)),
            ("id", json!(version.id)),
            ("guid", json!(version.definition.guid.to_string())),
            ("ts", json!(version.timestamp_ms)),
            ("deleted", json!(version.deleted)),
        ];
        for (name, value) in members.into_iter().filter(|(name, _)| !omitted.contains(name)) {
            object[name] = value;
        }
        Ok(object)
    }

    fn list_contexts(&self) -> Result<Reply, Error> {
        let prefix = self.query.get("contextPrefix").unwrap_or_default();
        let contexts = self.store().contexts().into_iter().filter(|context| context.starts_with(prefix));
        self.query.page(contexts).map(Reply::json)
    }

    fn delete_context(&mut self, name: &str) -> Result<Reply, Error> {
        let context = context_name(name);
        if let Some(version) = self.store().all().find(|version| version.subject.context() == context) {
            return Err(Code::ContextNotEmpty.error(format!(
                "The context '{context}' is not empty; permanently delete its subjects, such as '{}', first",
                version.subject
            )));
        }
        // The default context always exists, so it keeps its used ids.
        if context != DEFAULT_CONTEXT && self.store().contexts().contains(context.as_str()) {
            self.writer.apply([Operation::DeleteContext { context }])?;
        }
        Ok(Reply::NoContent)
    }
}
