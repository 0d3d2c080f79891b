//! Resolves the type names of a file by Protobuf's scoping rules.

use std::sync::Arc;

use klamm_sorted::SortedMap;

use super::file::{Field, FieldType, File, Message, Scope, TypeName, ValueType, candidates};

/// Resolves every type name in `file`. The types of all `imports` are visible, since the name of a
/// reference need not be the path in the `import` statement.
pub(super) fn link(file: &mut File, imports: &SortedMap<Arc<str>, Arc<File>>) -> Result<(), String> {
    let own: Vec<_> =
        file.scope.all_types().into_iter().map(|(name, is_enum)| (name.to_owned(), is_enum)).collect();
    let mut types = SortedMap::new();
    for (name, is_enum) in &own {
        if types.insert(name.as_str(), *is_enum).is_some() {
            return Err(format!("{name} is defined twice"));
        }
    }
    for (name, is_enum) in imports.values().flat_map(|import| import.scope.all_types()) {
        types.entry(name).or_insert(is_enum);
    }
    let missing =
        file.imports.iter().map(|import| &import.path).find(|path| !imports.contains_key(path.as_str()));
    let advice = missing.map_or_else(
        || "define it, or import it and add a reference".to_owned(),
        |path| format!("add a reference for the import {path:?}"),
    );
    let linker = Linker { types, advice };
    linker.scope(&mut file.scope, &file.package)?;
    let methods = file.services.iter_mut().flat_map(|service| &mut service.methods);
    methods.flat_map(|method| &mut method.types).try_for_each(|(name, _)| linker.resolve(name, &file.package))
}

struct Linker<'a> {
    /// Whether each visible type is an enum, by its full name.
    types: SortedMap<&'a str, bool>,
    advice: String,
}

impl Linker<'_> {
    fn scope(&self, scope: &mut Scope, name: &str) -> Result<(), String> {
        for extend in &mut scope.extends {
            self.resolve(&mut extend.extendee, name)?;
            extend.fields.iter_mut().try_for_each(|field| self.field(field, name))?;
        }
        scope.messages.iter_mut().try_for_each(|message| self.message(message))
    }

    fn message(&self, message: &mut Message) -> Result<(), String> {
        let in_oneofs = message.oneofs.iter_mut().flat_map(|oneof| &mut oneof.fields);
        in_oneofs.chain(&mut message.fields).try_for_each(|field| self.field(field, &message.full_name))?;
        self.scope(&mut message.scope, &message.full_name)
    }

    fn field(&self, field: &mut Field, scope: &str) -> Result<(), String> {
        match &mut field.ty {
            FieldType::Value(ValueType::Named(name)) | FieldType::Map(_, ValueType::Named(name)) => {
                self.resolve(name, scope)
            }
            FieldType::Group(group) => self.message(group),
            FieldType::Value(_) | FieldType::Map(..) => Ok(()),
        }
    }

    fn resolve(&self, name: &mut TypeName, scope: &str) -> Result<(), String> {
        let found =
            candidates(scope, &name.written).find_map(|full| Some((*self.types.get(full.as_str())?, full)));
        let place = if scope.is_empty() { "the file" } else { scope };
        (name.is_enum, name.full) = found
            .ok_or_else(|| format!("{place} uses the unknown type {}; {}", name.written, self.advice))?;
        Ok(())
    }
}
