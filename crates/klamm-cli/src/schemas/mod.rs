//! Decoding and encoding of records for `consume` and `produce`, with any Schema Registry.

mod decoder;
mod encoder;
mod loader;

use std::time::Duration;

use clap::Args;
use klamm_net::client::SchemaRegistryClient;

pub(crate) use self::decoder::{Decoded, Decoder};
pub(crate) use self::encoder::SubjectOptions;
use crate::client::ClientSecurityConfig;
use crate::errors::UsageError;

/// The variables that `klamm run` exports.
const URL_VARIABLE: &str = "SCHEMA_REGISTRY_URL";
const USER_INFO_VARIABLE: &str = "SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO";

#[derive(Args)]
pub(crate) struct RegistryOptions {
    /// URL of the Schema Registry [default: schema.registry.url from --command-config, or
    /// $SCHEMA_REGISTRY_URL]
    #[arg(long, alias = "schema-registry-url", value_name = "URL")]
    schema_registry: Option<String>,
}

impl RegistryOptions {
    /// Returns a client of the registry, or `None` if no URL is configured.
    fn client(
        &self,
        config: &ClientSecurityConfig,
        retry_timeout: Duration,
    ) -> Option<Result<SchemaRegistryClient, UsageError>> {
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        let exported = variable(URL_VARIABLE);
        let url = self
            .schema_registry
            .as_deref()
            .or_else(|| config.schema_registry_url())
            .or(exported.as_deref())?;
        // The exported credentials are never sent to another registry than the exported one.
        let user_info = variable(USER_INFO_VARIABLE)
            .filter(|_| exported.as_deref().is_none_or(|exported| exported == url));
        let client = SchemaRegistryClient::new(url, config, user_info.as_deref(), retry_timeout);
        Some(client.map_err(|error| UsageError(error.to_string())))
    }
}
