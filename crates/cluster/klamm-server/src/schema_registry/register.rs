//! Registers a schema for a test.

use klamm_schema_registry::Request;
use klamm_types::{Error, ErrorKind};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::Server;

impl Server {
    /// Registers a schema of the type `AVRO`, `JSON` or `PROTOBUF`, and returns its id. No fault
    /// applies, and it needs no credentials.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no registry, or if that rejects the schema.
    pub fn register_schema(&self, subject: &str, schema: &str, schema_type: &str) -> Result<u32, Error> {
        let error = |kind, reason| {
            Error::new(kind, format!("cannot register the schema under the subject {subject}: {reason}"))
        };
        let Some(registry) = self.schema_registry() else {
            return Err(error(
                ErrorKind::Unavailable,
                "the cluster has no Schema Registry; start it with one".to_owned(),
            ));
        };
        let path = format!("/subjects/{}/versions", utf8_percent_encode(subject, NON_ALPHANUMERIC));
        let body = json!({ "schema": schema, "schemaType": schema_type }).to_string();
        let response = registry.handle(&Request::new("POST", &path).with_body(body.as_bytes()));
        let result: Value = serde_json::from_str(&response.body).unwrap_or_default();
        result["id"].as_u64().and_then(|id| id.try_into().ok()).ok_or_else(|| {
            let message = result["message"].as_str().unwrap_or(&response.body);
            error(ErrorKind::Rejected, format!("{message} (status {})", response.status))
        })
    }
}
