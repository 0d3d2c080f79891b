//! Loads the schemas with which `klamm produce` encodes the JSON that it reads.

use std::time::Duration;

use clap::Args;
use klamm_server::records::{Encoder, Encoders, Field};

use super::loader::{LoadError, Loader};
use super::{RegistryOptions, URL_VARIABLE};
use crate::client::ClientSecurityConfig;
use crate::errors::UsageError;

#[derive(Args)]
pub(crate) struct SubjectOptions {
    #[command(flatten)]
    registry: RegistryOptions,
    /// Read each value as JSON, and encode it with the schema of this subject, such as orders-value
    #[arg(long, value_name = "SUBJECT")]
    value_subject: Option<String>,
    /// Version of the value's subject [default: the latest]
    #[arg(long, value_name = "N", requires = "value_subject", value_parser = clap::value_parser!(u32).range(1..))]
    value_version: Option<u32>,
    /// Name of the value's message in a Protobuf schema [default: the first message]
    #[arg(long, value_name = "NAME", requires = "value_subject")]
    value_message: Option<String>,
    /// Read each key as JSON, and encode it with the schema of this subject
    #[arg(long, value_name = "SUBJECT", requires = "keys")]
    key_subject: Option<String>,
    /// Version of the key's subject [default: the latest]
    #[arg(long, value_name = "N", requires = "key_subject", value_parser = clap::value_parser!(u32).range(1..))]
    key_version: Option<u32>,
    /// Name of the key's message in a Protobuf schema [default: the first message]
    #[arg(long, value_name = "NAME", requires = "key_subject")]
    key_message: Option<String>,
}

impl SubjectOptions {
    /// Fetches the schemas of the subjects.
    pub(crate) fn load(
        &self,
        config: &ClientSecurityConfig,
        retry_timeout: Duration,
    ) -> anyhow::Result<Encoders> {
        if self.key_subject.is_none() && self.value_subject.is_none() {
            let unused = UsageError("--schema-registry needs --value-subject or --key-subject".to_owned());
            return if self.registry.schema_registry.is_some() {
                Err(unused.into())
            } else {
                Ok(Encoders::default())
            };
        }
        let client = self.registry.client(config, retry_timeout).ok_or_else(|| {
            UsageError(format!(
                "a subject needs a Schema Registry: use --schema-registry URL, schema.registry.url in \
                 --command-config, or {URL_VARIABLE}"
            ))
        })?;
        let mut loader = Loader::new(client?);
        let mut load = |field: Field, subject: &Option<String>, version, message: &Option<String>| {
            let Some(subject) = subject else { return Ok(None) };
            match loader.by_subject(subject, version) {
                Ok((id, schema)) => {
                    Ok(Some(Encoder::new(field, subject.clone(), id, schema.into(), message.clone())))
                }
                Err(LoadError::Schema(reason)) => {
                    Err(UsageError(format!("--{}-subject {subject}: {reason}", field.name())).into())
                }
                Err(error) => Err(anyhow::Error::new(error)),
            }
        };
        Ok(Encoders {
            key: load(Field::Key, &self.key_subject, self.key_version, &self.key_message)?,
            value: load(Field::Value, &self.value_subject, self.value_version, &self.value_message)?,
        })
    }
}
