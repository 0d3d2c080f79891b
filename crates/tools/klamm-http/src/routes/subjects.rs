//! Endpoints that list subjects and register schemas, without the Schema Registry's
//! authentication and faults.

use klamm_schema_registry::Registry;
use klamm_schema_registry::view::SubjectDetails;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::overview::has_part;
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::page::{MAX_LIMIT, PageQuery};
use crate::request::ApiRequest;
use crate::route::{Route, get, post, query_json};
use crate::schemas::inspect_registry;

/// The selection of subjects.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SubjectsQuery {
    /// Text that the name contains, in any case.
    contains: Option<String>,
    /// The number of subjects to skip.
    skip: Option<usize>,
    /// The maximum number of subjects to return. Defaults to 50.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    limit: Option<usize>,
}

/// A schema to register.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewSchema {
    /// The schema's text.
    schema: String,
    /// `AVRO`, which is the default, `JSON` or `PROTOBUF`.
    schema_type: Option<String>,
}

/// A registered schema.
#[derive(Debug, Serialize, JsonSchema)]
struct RegisteredSchema {
    id: u32,
}

fn register(
    hosted: &HostedCluster,
    request: &ApiRequest,
    new: NewSchema,
) -> Result<RegisteredSchema, ApiError> {
    let schema_type = new.schema_type.as_deref().unwrap_or("AVRO");
    let id = hosted.running_server()?.register_schema(request.path_param(0), &new.schema, schema_type);
    Ok(RegisteredSchema { id: id.map_err(|error| ApiError::conflict("SCHEMA_REJECTED", error.to_string()))? })
}

fn subject(hosted: &HostedCluster, request: &ApiRequest) -> Result<SubjectDetails, ApiError> {
    let name = request.path_param(0);
    inspect_registry(&hosted.server(), |registry| registry.subject_details(name))?
        .ok_or_else(|| ApiError::not_found("UNKNOWN_SUBJECT", format!("the subject {name:?} does not exist")))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        query_json(
            ("GET", "/v1/subjects"),
            "subjects",
            "Returns a page of the Schema Registry's subjects, sorted by name. It is empty if the cluster \
             has no registry.",
            |hosted, _, SubjectsQuery { contains, skip, limit }: SubjectsQuery| {
                let server = hosted.server();
                let subjects = server.schema_registry().map(|it| it.inspect(Registry::subject_summaries));
                let mut subjects = subjects.unwrap_or_default();
                subjects.retain(|subject| has_part(&subject.name, contains.as_deref()));
                PageQuery { skip, limit }.select(subjects, Some)
            },
        ),
        get(
            ("GET", "/v1/subjects/{subject}"),
            "subject",
            "Returns the versions of a subject with their schemas, including soft-deleted ones.",
            subject,
        ),
        post(
            ("POST", "/v1/subjects/{subject}"),
            "registerSchema",
            "Registers a schema as the next version of a subject, unless the subject has it, and returns its id.",
            None,
            register,
        ),
    ]
}
