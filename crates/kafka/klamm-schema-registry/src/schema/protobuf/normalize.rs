//! Normalizes a file: sorts what has no meaningful order, writes type names in full, and turns the
//! entry messages of a descriptor back into maps. Messages keep their order, which payloads use.

use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

use super::file::{
    Field, FieldType, File, Label, Message, ProtoOption, Reserved, Scalar, Scope, TypeName, ValueType,
};
use super::{option_values, options};

pub(super) fn normalize(original: &File) -> File {
    let mut uses = SortedMap::new();
    for name in original.scope.used_types() {
        *uses.entry(name).or_default() += 1;
    }
    let mut file = original.clone();
    file.imports.dyn_sort();
    file.imports.dedup();
    normalize_options(&mut file.options);
    Normalizer { uses }.scope(&mut file.scope);
    for service in &mut file.services {
        normalize_options(&mut service.options);
        for method in &mut service.methods {
            normalize_options(&mut method.options);
            method.types.iter_mut().for_each(|(name, _)| qualify(name));
        }
    }
    file
}

struct Normalizer<'a> {
    /// The number of uses of each type in the file.
    uses: SortedMap<&'a str, usize>,
}

impl Normalizer<'_> {
    fn scope(&self, scope: &mut Scope) {
        scope.messages.iter_mut().for_each(|message| self.message(message));
        for enumeration in &mut scope.enums {
            normalize_options(&mut enumeration.options);
            sort_reserved(&mut enumeration.reserved);
            enumeration.constants.dyn_sort_by_key(|constant| constant.number);
            enumeration.constants.iter_mut().for_each(|constant| normalize_options(&mut constant.options));
        }
        for extend in &mut scope.extends {
            qualify(&mut extend.extendee);
            self.fields(&mut extend.fields);
        }
    }

    fn message(&self, message: &mut Message) {
        self.restore_maps(message);
        normalize_options(&mut message.options);
        sort_reserved(&mut message.reserved);
        self.fields(&mut message.fields);
        for oneof in &mut message.oneofs {
            normalize_options(&mut oneof.options);
            self.fields(&mut oneof.fields);
        }
        message.oneofs.dyn_sort_by_key(|oneof| oneof.fields.first().map(|field| field.number));
        message.extension_ranges.dyn_sort_by_key(|(range, _)| *range.start());
        self.scope(&mut message.scope);
    }

    fn fields(&self, fields: &mut [Field]) {
        fields.dyn_sort_by_key(|field| field.number);
        for field in fields {
            normalize_options(&mut field.options);
            match &mut field.ty {
                FieldType::Value(ValueType::Named(name)) | FieldType::Map(_, ValueType::Named(name)) => {
                    qualify(name)
                }
                FieldType::Group(group) => self.message(group),
                FieldType::Value(_) | FieldType::Map(..) => {}
            }
        }
    }

    fn restore_maps(&self, message: &mut Message) {
        let entries =
            message.scope.messages.iter().filter(|entry| self.uses.get(entry.full_name.as_str()) == Some(&1));
        let mut maps: SortedMap<_, _> =
            entries.filter_map(|entry| Some((entry.full_name.clone(), map_type(entry)?))).collect();
        let mut restored = SortedSet::new();
        for field in message.fields.iter_mut().filter(|field| field.label == Some(Label::Repeated)) {
            if let Some((entry, map)) = field.type_name().and_then(|name| maps.remove_entry(&name.full)) {
                (field.label, field.ty) = (None, map);
                restored.insert(entry);
            }
        }
        message.scope.messages.retain(|entry| !restored.contains(&entry.full_name));
    }
}

/// Returns the map type whose entries `entry` describes, if it is a valid map entry.
fn map_type(entry: &Message) -> Option<FieldType> {
    let [key, value] = &entry.fields[..] else { return None };
    let (&FieldType::Value(ValueType::Scalar(key_type)), FieldType::Value(value_type)) = (&key.ty, &value.ty)
    else {
        return None;
    };
    let is_valid = options::flag(&entry.options, "map_entry") == Some(true)
        && (key.number, value.number) == (1, 2)
        && !matches!(key_type, Scalar::Float | Scalar::Double | Scalar::Bytes)
        && entry.scope.all_types().is_empty();
    is_valid.then(|| FieldType::Map(key_type, value_type.clone()))
}

fn qualify(name: &mut TypeName) {
    name.written = format!(".{}", name.full);
}

fn normalize_options(options: &mut Vec<ProtoOption>) {
    options.sort_by_cached_key(options::name);
    *options = option_values::normalize(options).unwrap_or_else(|| std::mem::take(options));
}

fn sort_reserved(reserved: &mut Reserved) {
    reserved.ranges = reserved.ranges.drain(..).flatten().map(|range| vec![range]).collect();
    reserved.ranges.dyn_sort_by_key(|ranges| *ranges[0].start());
    reserved.names = reserved.names.drain(..).flatten().map(|name| vec![name]).collect();
    reserved.names.dyn_sort();
}
