//! A schema with its references and metadata, which together determine its GUID.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::{fmt, ptr};

use md5::{Digest, Md5};
use serde::{Deserialize, Deserializer, Serialize};

use crate::error::Error;
use crate::schema::{Schema, SchemaType};

/// The metadata property that is set if a registration specifies its version.
pub(crate) const VERSION_PROPERTY: &str = "confluent:version";

/// A reference from a schema to a version of a subject.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reference {
    /// The name that the schema uses: an Avro type, a Protobuf import or a JSON Schema `$ref`.
    pub name: String,
    /// The subject, which is in the context of the referring schema unless it is qualified.
    pub subject: String,
    /// The version of the subject.
    pub version: u32,
}

/// The annotations of a schema.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Metadata {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "BTreeMap::is_empty")]
    tags: BTreeMap<String, BTreeSet<String>>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) properties: BTreeMap<String, String>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "BTreeSet::is_empty")]
    sensitive: BTreeSet<String>,
}

impl Metadata {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Adds the entries of `other`, which replace those with the same key.
    pub(crate) fn merged(mut self, other: &Self) -> Self {
        self.tags.extend(other.tags.clone());
        self.properties.extend(other.properties.clone());
        self.sensitive.extend(other.sensitive.clone());
        self
    }
}

fn null_as_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    input: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_default())
}

/// The MD5 hash of a schema's content, which identifies it across contexts and registries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Guid(pub(crate) [u8; 16]);

impl Guid {
    /// Parses a GUID that is written as a UUID.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let guid = Self(u128::from_str_radix(&text.replace('-', ""), 16).ok()?.to_be_bytes());
        guid.to_string().eq_ignore_ascii_case(text).then_some(guid)
    }
}

impl fmt::Display for Guid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", u128::from_be_bytes(self.0));
        write!(f, "{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}

/// What a registration stores. The field names are those of the REST API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Content {
    #[serde(rename = "schemaType")]
    pub(crate) kind: SchemaType,
    #[serde(rename = "schema")]
    pub(crate) text: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) references: Vec<Reference>,
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub(crate) metadata: Metadata,
}

impl Content {
    /// Returns the GUID. It equals the one that Confluent's registry was observed to assign to
    /// schemas with references or with one metadata property.
    fn guid(&self) -> Guid {
        let mut hash = Md5::new_with_prefix(&self.text);
        for reference in &self.references {
            hash.update(&reference.name);
            hash.update(&reference.subject);
            hash.update(reference.version.to_be_bytes());
        }
        let Metadata { tags, properties, sensitive } = &self.metadata;
        for (path, tags) in tags {
            hash.update([0]);
            hash.update(path);
            tags.iter().for_each(|tag| hash.update(tag));
        }
        for (key, value) in properties {
            hash.update([1]);
            hash.update(key);
            hash.update(value);
        }
        for key in sensitive {
            hash.update([2]);
            hash.update(key);
        }
        Guid(hash.finalize().into())
    }
}

/// A schema's content, linked to the schemas that it references and parsed when needed.
///
/// A parsed schema is more than ten times as large as its text, so a stored definition keeps it
/// only once records have used it.
///
/// A definition can only link to existing ones, so references cannot form a cycle.
pub(crate) struct Definition {
    pub(crate) content: Content,
    pub(crate) guid: Guid,
    /// The length of the longest chain of references that starts here.
    pub(crate) depth: usize,
    /// The target of each of the content's references.
    targets: Vec<Arc<Self>>,
    parsed: OnceLock<Result<Arc<Schema>, Error>>,
    /// The hash of the normalized text.
    normalized: OnceLock<Option<[u8; 16]>>,
}

impl Definition {
    pub(crate) fn new(content: Content, targets: Vec<Arc<Self>>) -> Self {
        let depth = targets.iter().map(|target| target.depth + 1).max().unwrap_or(0);
        let (parsed, normalized) = (OnceLock::new(), OnceLock::new());
        Self { guid: content.guid(), content, depth, targets, parsed, normalized }
    }

    /// Parses the content, and replaces its text with the form that the registry stores.
    pub(crate) fn parse(
        mut content: Content,
        targets: Vec<Arc<Self>>,
        normalize: bool,
    ) -> Result<Self, Error> {
        let mut schema = parse(&content, &targets, &mut Parsed::new())?;
        if normalize {
            content.text = schema.normalized_text();
            if content.text != schema.text() {
                schema = parse(&content, &targets, &mut Parsed::new())?;
            }
        }
        content.text = schema.text().to_owned();
        Ok(Self { parsed: Ok(schema).into(), ..Self::new(content, targets) })
    }

    /// Returns the same schema with other metadata.
    pub(crate) fn with_metadata(&self, metadata: Metadata) -> Self {
        let definition = Self::new(Content { metadata, ..self.content.clone() }, self.targets.clone());
        Self { parsed: self.parsed.clone(), normalized: self.normalized.clone(), ..definition }
    }

    /// Releases the parsed schema.
    pub(crate) fn unparsed(self) -> Self {
        Self { parsed: OnceLock::new(), ..self }
    }

    pub(crate) fn schema(&self) -> Result<Arc<Schema>, Error> {
        self.schema_with(&mut Parsed::new())
    }

    /// Returns the schema, and keeps it for further records.
    pub(crate) fn schema_for_records(&self) -> Result<Arc<Schema>, Error> {
        self.parsed.get_or_init(|| parse(&self.content, &self.targets, &mut Parsed::new())).clone()
    }

    fn schema_with(&self, parsed: &mut Parsed) -> Result<Arc<Schema>, Error> {
        if let Some(schema) =
            self.parsed.get().cloned().or_else(|| parsed.get(&ptr::from_ref(self)).cloned().map(Ok))
        {
            return schema;
        }
        let schema = parse(&self.content, &self.targets, parsed)?;
        parsed.insert(self, Arc::clone(&schema));
        Ok(schema)
    }

    /// Returns whether a client that sends `requested` means this schema, although their contents
    /// may differ in the order of Avro's custom properties, or in the version property.
    pub(crate) fn satisfies(&self, requested: &Self) -> bool {
        let (stored, wanted) = (&self.content, &requested.content);
        let mut metadata = stored.metadata.clone();
        if !wanted.metadata.properties.contains_key(VERSION_PROPERTY) {
            metadata.properties.remove(VERSION_PROPERTY);
        }
        let same_avro = || self.normalized().is_some_and(|hash| Some(hash) == requested.normalized());
        (stored.kind, &stored.references, &metadata) == (wanted.kind, &wanted.references, &wanted.metadata)
            && (stored.text == wanted.text || (stored.kind == SchemaType::Avro && same_avro()))
    }

    fn normalized(&self) -> Option<[u8; 16]> {
        *self.normalized.get_or_init(|| Some(Md5::digest(self.schema().ok()?.normalized_text()).into()))
    }
}

impl fmt::Debug for Definition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.content.fmt(f)
    }
}

/// The references that have been parsed for one schema, which can reach them in several ways.
type Parsed = BTreeMap<*const Definition, Arc<Schema>>;

fn parse(content: &Content, targets: &[Arc<Definition>], parsed: &mut Parsed) -> Result<Arc<Schema>, Error> {
    let references = content.references.iter().zip(targets);
    let references =
        references.map(|(reference, target)| Ok((reference.name.clone(), target.schema_with(parsed)?)));
    let references = references.collect::<Result<Vec<_>, Error>>()?;
    Ok(Arc::new(Schema::parse(content.kind, &content.text, &references)?))
}
