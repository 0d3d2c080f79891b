//! Generates the API keys, error codes and request fault builder of `klamm-process`, in
//! `crates/klamm-process/src/fault`. Methods that also exist in `klamm` get the same names as
//! there.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Kind, Prop};
use klamm_wire::{ErrorCode, api::APIS};

use super::shared::{DO_ACTIONS, assert_up_to_date, fault, is_action, sentence, wrapped};

/// The maximum width of a comment line.
const WIDTH: usize = 100;

const HEADER: &str = "//!\n//! Written from klamm's own tables by\n//! `KLAMM_WRITE_DOCS=1 cargo test -p klamm-http words`.\n\n";

/// The methods whose name in `klamm` differs from the scenario language's.
const METHOD_NAMES: [(&str, &str); 6] = [
    ("client", "client_id"),
    ("drop", "drop_request"),
    ("answer", "error"),
    ("truncate", "truncate_answer"),
    ("corrupt", "corrupt_answer"),
    ("as", "named"),
];

const HEAD: &str = r#"use std::time::Duration;

use super::handle::FaultHandle;
use super::names::ErrorCode;
use super::request::RequestRule;
use crate::error::Error;
use crate::ids::BrokerId;
use crate::line::{named, quoted, time};

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> RequestRule<'a> {
"#;

#[test]
fn klamm_process_matches_grammar() {
    assert_up_to_date("crates/klamm-process/src/fault/names.rs", &names());
    assert_up_to_date("crates/klamm-process/src/fault/words.rs", &request_fault_builder());
}

/// Generates the enums of Kafka's API keys and error codes.
fn names() -> String {
    let mut out = format!("//! Kafka's API keys and error codes.\n{HEADER}");
    out.push_str("/// A Kafka API key, which identifies the type of a request.\n");
    let apis = APIS.iter().map(|api| (format!("{:?}", api.key), api.name));
    enumeration("ApiKey", "Returns Kafka's name for the API, such as `Produce`.", apis, &mut out);
    out.push_str("\n/// An error code of the Kafka protocol.\n");
    let errors = ErrorCode::ALL.iter().map(|code| (format!("{code:?}"), code.name()));
    enumeration(
        "ErrorCode",
        "Returns Kafka's name for the error, such as `NOT_LEADER_OR_FOLLOWER`.",
        errors,
        &mut out,
    );
    out
}

fn enumeration(
    name: &str,
    doc: &str,
    all: impl Iterator<Item = (String, &'static str)> + Clone,
    out: &mut String,
) {
    let variants: String = all.clone().map(|(variant, _)| format!("    {variant},\n")).collect();
    let arms: String =
        all.map(|(variant, text)| format!("            Self::{variant} => \"{text}\",\n")).collect();
    let _ = write!(
        out,
        "#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]\n#[non_exhaustive]\n\
         #[expect(missing_docs, reason = \"named as in Kafka\")]\npub enum {name} {{\n{variants}}}\n\n\
         impl {name} {{\n    /// {doc}\n    pub const fn name(self) -> &'static str {{\n        match self {{\n\
         {arms}        }}\n    }}\n}}\n"
    );
}

/// Generates the filters and actions of `RequestRule`.
fn request_fault_builder() -> String {
    let mut out = format!("//! The filters and actions of request faults.\n{HEADER}{HEAD}");
    fault().props.iter().for_each(|prop| write_builder_method(prop, &mut out));
    out.truncate(out.trim_end().len());
    out.push_str("\n}\n");
    out
}

/// Returns the Rust type of a value and the expression that converts it for the API. A flag has no
/// type, because its method takes no argument.
const fn typed(kind: Kind) -> (Option<&'static str>, &'static str) {
    match kind {
        Kind::Count | Kind::Int => (Some("u32"), "value"),
        Kind::Share => (Some("f64"), "value"),
        Kind::Flag => (None, "\"#true\""),
        Kind::Time => (Some("Duration"), "time(value)"),
        Kind::Node => (Some("impl Into<BrokerId>"), "value.into().0"),
        Kind::Error => (Some("ErrorCode"), "value.name()"),
        _ => (Some("&str"), "quoted(value)"),
    }
}

fn write_builder_method(prop: &Prop, out: &mut String) {
    let mut method = |keyword: &str, doc: &str, parameters: &str, injects: bool, call: &str| {
        let known = METHOD_NAMES.iter().find(|(own, _)| *own == keyword);
        let name = known.map_or_else(|| keyword.replace('-', "_"), |(_, name)| (*name).to_owned());
        let _ = writeln!(out, "{}", wrapped(&sentence(doc), "    /// ", WIDTH));
        let _ = if injects {
            let head = format!("pub fn {name}(self{parameters}) -> Result<FaultHandle<'a>, Error>");
            writeln!(out, "    #[track_caller]\n    {head} {{\n        self.then({call})\n    }}\n")
        } else {
            writeln!(
                out,
                "    pub fn {name}(self{parameters}) -> Self {{\n        self.with({call})\n    }}\n"
            )
        };
    };
    match prop.name {
        "do" => {
            for (value, doc) in DO_ACTIONS {
                method(value, doc, "", true, &format!("\"do\", \"{value}\""));
            }
        }
        "from" => {
            method("from-clients", "match only requests from clients", "", false, "\"from\", \"clients\"");
            method(
                "from-nodes",
                "match only requests from brokers and controllers",
                "",
                false,
                "\"from\", \"nodes\"",
            );
            let node = ", node: impl Into<BrokerId>";
            method(
                "from-node",
                "match only requests from this broker or controller",
                node,
                false,
                "\"from\", node.into().0",
            );
        }
        "of" => {
            let parameters = ", topic: &str, partition: i32";
            method("partition", prop.doc, parameters, false, "\"of\", named(topic, partition)");
        }
        "chance" => {
            let call = "\"chance\", f64::from(percent) / 100.0";
            method("chance-percent", prop.doc, ", percent: u32", false, call);
        }
        "may-not-fire" => {
            method(
                prop.name,
                "allow the fault to never fire without failing the test",
                "",
                false,
                "\"may-not-fire\", \"#true\"",
            );
        }
        _ => {
            let (of, value) = typed(prop.kind);
            let parameter = of.map_or_else(String::new, |of| format!(", value: {of}"));
            let call = format!("\"{}\", {value}", prop.name);
            method(prop.name, prop.doc, &parameter, is_action(prop), &call);
        }
    }
}
