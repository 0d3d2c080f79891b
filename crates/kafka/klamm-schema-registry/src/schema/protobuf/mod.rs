//! Protobuf schemas in proto2 and proto3 syntax, as source or as a base64 descriptor.
//!
//! `protox` parses the source and `prost-reflect` converts the data. Names are resolved here,
//! because the registry accepts files that `protoc` rejects, such as duplicate field numbers.

mod built_in;
mod compatibility;
mod convert;
mod descriptor;
mod file;
mod link;
mod normalize;
mod option_values;
mod options;
mod payload;
mod pool;
mod print;
mod source;
mod wire_check;

use std::sync::{Arc, OnceLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_sorted::SortedMap;
use prost_reflect::DescriptorPool;
use serde_json::Value;

use self::file::File;
use self::pool::Maps;
use super::document::Json;
use super::{DataError, Incompatibility, InvalidSchema};

pub(super) struct ProtobufSchema {
    text: String,
    /// The file as it was written.
    file: File,
    normalized: Arc<File>,
    /// The normalized files that this one imports, directly or indirectly, by name.
    imports: SortedMap<Arc<str>, Arc<File>>,
    /// The descriptors for decoding and encoding, which are built at their first use.
    pool: OnceLock<Result<DescriptorPool, String>>,
}

impl ProtobufSchema {
    pub(super) fn parse(text: &str, references: &[(&str, &Self)]) -> Result<Self, InvalidSchema> {
        // Source always has other characters, such as spaces.
        let is_base64 =
            text.trim().bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte));
        let schema = match is_base64 {
            true => Self::from_descriptor(text.trim(), references),
            false => source::parse(text).and_then(|file| Self::new(file, references)),
        };
        schema.map_err(|message| InvalidSchema::new(format!("invalid Protobuf schema: {message}")))
    }

    fn from_descriptor(base64: &str, references: &[(&str, &Self)]) -> Result<Self, String> {
        let bytes = BASE64_STANDARD
            .decode(base64)
            .map_err(|error| format!("it is neither .proto source nor a base64 descriptor: {error}"))?;
        let parse = |pool: &DescriptorPool| {
            let (proto, has_unknown_options) = options::decode_descriptor(&bytes, pool)?;
            // The registry stores source, so the schema is whatever that source means.
            let file = source::parse(&print::print(&convert::from_descriptor(&proto)?))?;
            Ok::<_, String>((Self::new(file, references)?, has_unknown_options))
        };
        // Custom options are defined by the file and its imports, so they need a second pass.
        let (schema, has_unknown_options) = parse(&DescriptorPool::global())?;
        match has_unknown_options.then(|| pool::build(&schema, Maps::AsLists)) {
            Some(Ok(pool)) => Ok(parse(&pool)?.0),
            _ => Ok(schema),
        }
    }

    fn new(mut file: File, references: &[(&str, &Self)]) -> Result<Self, String> {
        let mut imports = SortedMap::new();
        for (name, reference) in references {
            imports.entry(Arc::from(*name)).or_insert_with(|| reference.normalized.clone());
        }
        let provided = file.imports.iter().filter(|import| !imports.contains_key(import.path.as_str()));
        let provided: Vec<_> = provided.filter_map(|import| built_in::get(&import.path)).collect();
        for (name, schema) in &provided {
            imports.insert(Arc::from(*name), schema.normalized.clone());
        }
        for (name, import) in references.iter().chain(&provided).flat_map(|(_, schema)| &schema.imports) {
            imports.entry(name.clone()).or_insert_with(|| import.clone());
        }
        link::link(&mut file, &imports)?;
        let text = print::print(&file);
        if text.is_empty() {
            return Err("it is empty".to_owned());
        }
        // The stored text must be within the limits too, because it is parsed again.
        source::check_limits(&text)?;
        let normalized = Arc::new(normalize::normalize(&file));
        Ok(Self { text, file, normalized, imports, pool: OnceLock::new() })
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn normalized_text(&self) -> String {
        print::print(&self.normalized)
    }

    pub(super) fn serialized(&self) -> String {
        let custom = OnceLock::new();
        let custom = || custom.get_or_init(|| pool::build(self, Maps::AsLists).ok()).clone();
        BASE64_STANDARD.encode(descriptor::as_written(&self.file, &custom))
    }

    pub(super) fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        compatibility::check(self, writer)
    }

    pub(super) fn decode(&self, payload: &[u8]) -> Result<Value, DataError> {
        Ok(payload::decode(&self.file, self.pool()?, payload)?)
    }

    pub(super) fn encode(&self, value: &Json, message: Option<&str>) -> Result<Vec<u8>, DataError> {
        Ok(payload::encode(&self.file, self.pool()?, value, message)?)
    }

    /// Returns this file and then its imports, in normalized form.
    fn files(&self) -> impl Iterator<Item = &File> {
        [&self.normalized].into_iter().chain(self.imports.values()).map(|file| &**file)
    }

    fn pool(&self) -> Result<&DescriptorPool, DataError> {
        self.pool.get_or_init(|| pool::build(self, Maps::AsMaps)).as_ref().map_err(DataError::new)
    }
}
