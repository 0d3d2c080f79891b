//! Resolves a `$ref` within its document or in a registered reference. It performs no I/O.

use std::ptr;
use std::sync::Arc;

use boon::Draft;
use klamm_sorted::SortedMap;
use percent_encoding::percent_decode_str;
use serde_json::Value;
use url::Url;

use super::abbreviate;
use super::limits::MAX_URI_BYTES;

/// The base URI of a document without `$id`. Its depth keeps `../a.json` and `a.json` distinct.
const DEFAULT_BASE: &str = "klamm://schema/1/2/3/4/5/6/7/8/";

/// The keywords whose values are objects with a subschema under each key.
const SCHEMA_MAPS: [&str; 6] =
    ["properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas"];

/// A schema's JSON, and the documents that it references by name.
pub(super) struct Document {
    pub(super) value: Value,
    pub(super) references: Vec<(String, Arc<Self>)>,
}

impl Document {
    /// Returns the draft that `$schema` names, or draft 7.
    pub(super) fn draft(&self) -> Draft {
        self.value.get("$schema").and_then(Value::as_str).and_then(Draft::from_url).unwrap_or(Draft::V7)
    }
}

/// A subschema in its document.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) document: &'a Document,
    pub(super) value: &'a Value,
}

/// The indexes of the documents in use. Addresses only identify values; their order is never used.
#[derive(Default)]
pub(super) struct Resolver<'a> {
    indexes: SortedMap<*const Document, Index<'a>>,
}

impl<'a> Resolver<'a> {
    /// Resolves the `$ref` of the subschema `from`. Returns `None` for a metaschema.
    pub(super) fn resolve(
        &mut self,
        from: Target<'a>,
        reference: &str,
    ) -> Result<Option<Target<'a>>, String> {
        let (uri, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let index = self.index(from.document)?;
        let base = index.resource_of.get(&ptr::from_ref(from.value)).copied().unwrap_or(0);
        let url = join(&index.resources[base].url, uri)?;
        let (document, resource) = match index.by_url.get(&url) {
            Some(&resource) => (from.document, resource),
            None => match self.find_reference(from.document, uri, &url)? {
                Some(found) => found,
                None if Draft::from_url(url.as_str()).is_some() => return Ok(None),
                None => {
                    return Err(format!(
                        "no reference is named {:?}. Schemas are never loaded from the network or the disk; \
                         register that schema and list it in \"references\"",
                        abbreviate(uri)
                    ));
                }
            },
        };
        let resource = &self.index(document)?.resources[resource];
        let fragment = percent_decode_str(fragment).decode_utf8_lossy();
        let value = if fragment.is_empty() || fragment.starts_with('/') {
            resource.value.pointer(&fragment)
        } else {
            resource.anchors.get(&*fragment).copied()
        };
        let value = value.ok_or("it points to a subschema that does not exist")?;
        Ok(Some(Target { document, value }))
    }

    /// Finds a reference by its name, or else by an `$id` in it.
    fn find_reference(
        &mut self,
        from: &'a Document,
        uri: &str,
        url: &Url,
    ) -> Result<Option<(&'a Document, usize)>, String> {
        let by_name = from.references.iter().find(|(name, _)| name == uri).map(|(_, document)| &**document);
        if let Some(document) = by_name.or(self.index(from)?.references.get(url).copied()) {
            return Ok(Some((document, 0)));
        }
        for (_, document) in &from.references {
            if let Some(&resource) = self.index(document)?.by_url.get(url) {
                return Ok(Some((document, resource)));
            }
        }
        Ok(None)
    }

    fn index(&mut self, document: &'a Document) -> Result<&Index<'a>, String> {
        use klamm_sorted::Entry;
        Ok(match self.indexes.entry(ptr::from_ref(document)) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Index::new(document)?),
        })
    }
}

/// A subschema with its own base URI.
struct Resource<'a> {
    url: Url,
    value: &'a Value,
    anchors: SortedMap<&'a str, &'a Value>,
}

/// The identifiers in one document.
struct Index<'a> {
    draft: Draft,
    /// The document's root is first.
    resources: Vec<Resource<'a>>,
    by_url: SortedMap<Url, usize>,
    /// The enclosing resource of each subschema that is not in the first.
    resource_of: SortedMap<*const Value, usize>,
    /// The references, by their names resolved against the root's URI.
    references: SortedMap<Url, &'a Document>,
}

impl<'a> Index<'a> {
    fn new(document: &'a Document) -> Result<Self, String> {
        let url = Url::parse(DEFAULT_BASE).map_err(|error| error.to_string())?;
        let mut index = Self {
            draft: document.draft(),
            resources: vec![Resource { url, value: &document.value, anchors: SortedMap::new() }],
            by_url: SortedMap::new(),
            resource_of: SortedMap::new(),
            references: SortedMap::new(),
        };
        index.visit(&document.value, 0)?;
        let root = &index.resources[0].url;
        index.by_url.insert(root.clone(), 0);
        let named = document
            .references
            .iter()
            .filter_map(|(name, document)| Some((join(root, name.trim_end_matches('#')).ok()?, &**document)));
        index.references = named.collect();
        Ok(index)
    }

    fn visit(&mut self, value: &'a Value, mut resource: usize) -> Result<(), String> {
        let keywords = match value {
            Value::Object(keywords) => keywords,
            Value::Array(items) => return items.iter().try_for_each(|item| self.visit(item, resource)),
            _ => return Ok(()),
        };
        let string = |keyword| keywords.get(keyword).and_then(Value::as_str);
        let is_root = ptr::eq(value, self.resources[0].value);
        // Up to draft 7, `$ref` hides the other keywords. Generators put both in the root anyway.
        let id = string(if self.draft == Draft::V4 { "id" } else { "$id" })
            .filter(|_| is_root || self.draft > Draft::V7 || string("$ref").is_none());
        let id = id.unwrap_or_default();
        let (uri, fragment) = id.split_once('#').unwrap_or((id, ""));
        if !uri.is_empty() {
            let url = join(&self.resources[resource].url, uri)?;
            if is_root {
                self.resources[0].url = url;
            } else if url != self.resources[resource].url {
                resource = self.resources.len();
                self.by_url.entry(url.clone()).or_insert(resource);
                self.resources.push(Resource { url, value, anchors: SortedMap::new() });
            }
        }
        for anchor in [Some(fragment), string("$anchor"), string("$dynamicAnchor")].into_iter().flatten() {
            self.resources[resource].anchors.entry(anchor).or_insert(value);
        }
        if resource != 0 {
            self.resource_of.insert(ptr::from_ref(value), resource);
        }
        for (keyword, child) in keywords {
            match (keyword.as_str(), child) {
                ("enum" | "const" | "default" | "examples", _) => {}
                (keyword, Value::Object(children)) if SCHEMA_MAPS.contains(&keyword) => {
                    children.values().try_for_each(|child| self.visit(child, resource))?;
                }
                _ => self.visit(child, resource)?,
            }
        }
        Ok(())
    }
}

/// Resolves a URI reference without a fragment.
fn join(base: &Url, uri: &str) -> Result<Url, String> {
    if uri.is_empty() {
        return Ok(base.clone());
    }
    // A base such as `urn:shop:order` has no path that a relative name could replace.
    let url = base.join(uri).or_else(|_| Url::parse(DEFAULT_BASE)?.join(uri));
    match url {
        Ok(url) if url.as_str().len() <= MAX_URI_BYTES => Ok(url),
        Ok(_) => Err(format!("the URI {:?} has more than {MAX_URI_BYTES} bytes", abbreviate(uri))),
        Err(error) => Err(format!("{:?} is not a valid URI: {error}", abbreviate(uri))),
    }
}
