//! Builds the `prost-reflect` descriptors of a schema and its imports.

use klamm_sorted::{SortedMap, SortedSet};
use prost_reflect::DescriptorPool;

use super::file::join;
use super::{ProtobufSchema, descriptor};

/// How the descriptors represent maps.
#[derive(Clone, Copy)]
pub(super) enum Maps {
    AsMaps,
    /// As repeated entries, which keep their order. The text of options must be deterministic.
    AsLists,
}

/// Returns a pool with the well-known types and the types of `schema`.
///
/// Only the first definition of a name is used, so a schema cannot redefine a well-known type.
pub(super) fn build(schema: &ProtobufSchema, maps: Maps) -> Result<DescriptorPool, String> {
    let mut pool = DescriptorPool::global();
    // The file that defines each type.
    let messages =
        pool.all_messages().map(|ty| (ty.full_name().to_owned(), ty.parent_file().name().to_owned()));
    let enums = pool.all_enums().map(|ty| (ty.full_name().to_owned(), ty.parent_file().name().to_owned()));
    let mut owners: SortedMap<_, _> = messages.chain(enums).collect();
    let mut extensions = SortedSet::new();
    let mut files = Vec::new();
    for (index, file) in schema.files().enumerate() {
        let (name, mut file) = (format!("{index}.proto"), file.clone());
        file.scope.messages.retain(|message| !owners.contains_key(&message.full_name));
        file.scope.enums.retain(|enumeration| !owners.contains_key(&enumeration.full_name));
        for extend in &mut file.scope.extends {
            extend.fields.retain(|field| extensions.insert(join(&file.package, &field.name)));
        }
        owners.extend(file.scope.all_types().into_iter().map(|(ty, _)| (ty.to_owned(), name.clone())));
        files.push((name, file));
    }
    let mut set = Vec::new();
    for (name, file) in &files {
        let imports = file.scope.used_types().into_iter().filter_map(|ty| owners.get(ty));
        let imports = imports.filter(|import| *import != name).map(String::as_str).collect();
        descriptor::add_to_set(&mut set, file, name, imports, maps);
    }
    match pool.decode_file_descriptor_set(&set[..]) {
        Ok(()) => Ok(pool),
        Err(error) => Err(format!("the schema does not compile: {error}")),
    }
}
