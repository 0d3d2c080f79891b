//! Resolves the names in a release's docs against the current packages, crates, `--help` and
//! OpenAPI document.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::install::{Docs, Failure};
use klamm_tests::releases;
use klamm_tests::serve::{self, Serve};
use serde_json::Value;

use super::declarations::Interface;
use super::mentions::{Mention, mentions};

/// The user docs outside of `docs`.
const READMES: [&str; 6] = [
    "README.md",
    "crates/klamm-process/README.md",
    "packages/go/README.md",
    "packages/java/README.md",
    "packages/javascript/README.md",
    "packages/python/README.md",
];
/// The page on which 0.6.0 lists the aliases for earlier releases, which are not promised.
const OLD_NAMES: &str = "docs/reference/compatibility.md";
/// The packages that start a path, as in `klamm::Cluster`. Internal fields had the same names.
const PACKAGES: [&str; 2] = ["kafka", "klamm"];
/// With fewer documented names than this, the patterns of an interface no longer fit its sources.
const MIN_NAMES: usize = 5;

/// The names of each interface.
type Declarations = BTreeMap<Interface, BTreeSet<String>>;

fn declarations(commit: Option<&str>) -> Result<Declarations> {
    Interface::ALL.into_iter().map(|interface| Ok((interface, interface.declarations(commit)?))).collect()
}

pub(super) fn user_pages(docs: &Docs) -> Result<Vec<String>> {
    let mut pages = docs.pages()?;
    pages.retain(|page| page != OLD_NAMES);
    pages.extend(READMES.map(str::to_owned));
    Ok(pages)
}

/// Returns the names in the last release's docs that the current build lacks.
pub(super) fn missing(release: &Path) -> Result<Vec<Failure>> {
    let mut current = declarations(None)?;
    current.insert(Interface::Flags, flags_in_help(&[])?);
    let api = Api::fetch()?;
    let mut failures = Vec::new();
    for (mention, page) in documented(release)? {
        let (exists, place) = match mention {
            Mention::Name { interface, name } => {
                (current[&interface].contains(&name), format!("{interface:?} {name}"))
            }
            Mention::Route { route, field: None } => {
                (api.routes.keys().any(|template| fits(template, &route)), route)
            }
            Mention::Route { route, field: Some(field) } => {
                // A missing request is reported by itself.
                let exists = api.routes.get(&route).is_none_or(|fields| fields.contains(&field));
                (exists, format!("{route} {field}"))
            }
            Mention::ApiField(field) => (api.fields.contains(&field), format!("OpenAPI {field}")),
        };
        if !exists {
            failures.push(Failure { place, message: format!("{page} names it, but it does not exist") });
        }
    }
    Ok(failures)
}

/// Returns `true` if a request has this template, such as `GET /v1/metrics/{metric}`.
fn fits(template: &str, route: &str) -> bool {
    let [expected, actual] = [template, route].map(|path| Vec::from_iter(path.split('/')));
    expected.len() == actual.len()
        && expected
            .iter()
            .zip(actual)
            .all(|(expected, actual)| expected.starts_with('{') || *expected == actual)
}

/// Returns the names that a release both documented and declared, each with its first page.
fn documented(release: &Path) -> Result<BTreeMap<Mention, String>> {
    let declared = declarations(Some(releases::LAST.commit))?;
    let docs = Docs::at(release);
    let mut documented = BTreeMap::new();
    for page in user_pages(&docs)? {
        for mut mention in mentions(&page, &docs.read(&page)?) {
            if let Mention::Name { interface, name } = &mut mention {
                if !declared[interface].contains(name) && !PACKAGES.contains(&name.as_str()) {
                    *interface = interface.fallback();
                }
                if !declared[interface].contains(name) {
                    continue;
                }
            }
            documented.entry(mention).or_insert_with(|| page.clone());
        }
    }
    for expected in Interface::ALL {
        let is_expected =
            |mention: &&Mention| matches!(mention, Mention::Name { interface, .. } if *interface == expected);
        let count = documented.keys().filter(is_expected).count();
        ensure!(count >= MIN_NAMES, "the docs have only {count} names of {expected:?}; update its patterns");
    }
    Ok(documented)
}

/// Returns the long options in the help of a command and of its subcommands.
fn flags_in_help(command: &[&str]) -> Result<BTreeSet<String>> {
    let output = Command::new(serve::binary()?).args(command).arg("--help").output()?;
    ensure!(output.status.success(), "`klamm {} --help` failed", command.join(" "));
    let mut flags = BTreeSet::new();
    let mut is_command_list = false;
    for line in String::from_utf8(output.stdout)?.lines() {
        let Some(entry) = line.strip_prefix("  ") else {
            // The top level lists its commands under several headings.
            is_command_list =
                line == "Commands:" || (command.is_empty() && !matches!(line, "Options:" | "Examples:"));
            continue;
        };
        let first_word = entry.split(' ').next().unwrap_or_default();
        if entry.trim_start().starts_with('-') {
            let flag = entry.split([' ', '[', '=', '.']).find(|word| word.starts_with("--"));
            flags.extend(flag.map(str::to_owned));
        } else if is_command_list && !matches!(first_word, "" | "help") {
            flags.extend(flags_in_help(&[command, &[first_word]].concat())?);
        }
    }
    Ok(flags)
}

/// The names in the OpenAPI document.
struct Api {
    /// The parameters and fields of each request, such as `GET /v1/topics`.
    routes: BTreeMap<String, BTreeSet<String>>,
    /// The parameters and fields of all requests and responses.
    fields: BTreeSet<String>,
}

impl Api {
    fn fetch() -> Result<Self> {
        let server = Serve::start(&["--brokers", "1", "--http", "0"])?;
        let url = format!("{}/v1/openapi.json", server.http().context("no control API")?);
        let document: Value = serde_json::from_slice(minreq::get(url).send()?.as_bytes())?;
        let mut routes = BTreeMap::new();
        for (path, operations) in document["paths"].as_object().context("the document has no paths")? {
            for (method, operation) in operations.as_object().into_iter().flatten() {
                let mut fields = field_names(&operation["parameters"]);
                for content in
                    operation["requestBody"]["content"].as_object().into_iter().flat_map(|map| map.values())
                {
                    let reference =
                        content["schema"]["$ref"].as_str().and_then(|text| text.strip_prefix('#'));
                    fields.extend(field_names(
                        reference.and_then(|path| document.pointer(path)).unwrap_or(content),
                    ));
                }
                routes.insert(format!("{} {path}", method.to_uppercase()), fields);
            }
        }
        Ok(Self { routes, fields: field_names(&document) })
    }
}

/// Returns the names of all parameters and properties in a part of the OpenAPI document.
fn field_names(value: &Value) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    match value {
        Value::Array(elements) => names.extend(elements.iter().flat_map(field_names)),
        Value::Object(fields) => {
            names.extend(value["name"].as_str().map(str::to_owned));
            names.extend(value["properties"].as_object().into_iter().flat_map(|map| map.keys().cloned()));
            names.extend(fields.values().flat_map(field_names));
        }
        _ => {}
    }
    names
}
