//! Generates each package's cluster options from one definition.

mod definition;
mod fields;
mod methods;

use self::definition::{Builder, ClusterOption, OPTIONS, Value};
use super::shared::{File, Section};

pub(super) fn sections() -> [Section; 4] {
    [
        ("crates/klamm-process/src/builder.rs", methods::all(Builder::Rust)),
        ("packages/go/options.go", methods::all(Builder::Go)),
        ("packages/java/src/main/java/klamm/KlammOptions.java", methods::all(Builder::Java)),
        ("packages/python/src/klamm/_cluster.py", fields::python_constructor()),
    ]
}

pub(super) fn typescript_file() -> File {
    ("packages/javascript/src/options.ts".to_owned(), fields::typescript_module())
}

impl ClusterOption {
    /// Returns the doc comment, with `link` applied to each option that it refers to.
    fn doc_with(&self, link: impl Fn(&Self) -> String) -> String {
        let mut doc = self.doc.to_owned();
        for other in OPTIONS {
            doc = doc.replace(&format!("<{}>", other.name), &link(other));
        }
        assert!(!doc.contains('<'), "the comment of `{}` refers to an unknown option", self.name);
        doc
    }

    /// Returns the name of the field in Python and JavaScript.
    const fn field(&self) -> &'static str {
        match self.value {
            Value::Repeated { field, .. } | Value::Pairs { field, .. } => field,
            _ => self.name,
        }
    }
}
