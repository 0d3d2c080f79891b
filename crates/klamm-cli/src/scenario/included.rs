//! `klamm scenario list` and `show`, and the ids that stand for the included scenarios.

use std::io::Write as _;
use std::path::Path;

use klamm_scenario::{Line, Value};

use crate::errors::UsageError;
use crate::output::Table;

/// A scenario that is included in the binary.
struct Included {
    id: String,
    /// The directory in the repository, such as `acks`.
    category: String,
    text: String,
}

#[cfg(feature = "http")]
fn all() -> anyhow::Result<Vec<Included>> {
    let mut all: Vec<Included> = Vec::new();
    for klamm_http::IncludedScenario { file, text } in klamm_http::included_scenarios()? {
        let mut path = file.rsplit('/');
        // A file's name starts with its id, such as `ACK-01`.
        let id = Vec::from_iter(path.next().unwrap_or_default().split('-').take(2)).join("-");
        all.push(Included { id, category: path.next().unwrap_or_default().to_owned(), text });
    }
    Ok(all)
}

#[cfg(not(feature = "http"))]
fn all() -> anyhow::Result<Vec<Included>> {
    Err(UsageError("this build includes no scenarios; build klamm with the feature http".to_owned()).into())
}

fn find(id: &str) -> anyhow::Result<Option<String>> {
    Ok(all()?.into_iter().find(|included| included.id.eq_ignore_ascii_case(id)).map(|included| included.text))
}

/// Returns the included scenario whose id is `path`, unless a file has that name.
pub(crate) fn text_of(path: &Path) -> Option<String> {
    if path.symlink_metadata().is_ok() { None } else { find(path.to_str()?).ok()? }
}

/// Returns the ids of the scenarios that are meant for applications.
pub(crate) fn for_applications() -> anyhow::Result<Vec<String>> {
    Ok(all()?.into_iter().filter(|included| included.category == "application").map(|it| it.id).collect())
}

/// Returns the included scenario with this id.
pub(crate) fn text_of_id(id: &str) -> anyhow::Result<String> {
    let unknown = || UsageError(format!("no included scenario has the id {id}; see `klamm scenario list`"));
    Ok(find(id)?.ok_or_else(unknown)?)
}

pub(super) fn list(json: bool) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    for Included { id, category, text } in all()? {
        let title = klamm_scenario::parse(&id, &text)?.lines.iter().find_map(title);
        rows.push(vec![id.into(), category.into(), title.into()]);
    }
    Table { columns: &["id", "category", "title"], rows }.print(json)
}

fn title(line: &Line) -> Option<String> {
    match &line.props.iter().find(|(name, _)| name == "title")?.1.value {
        Value::Text(title) => Some(title.clone()),
        _ => None,
    }
}

pub(super) fn show(id: &str) -> anyhow::Result<()> {
    Ok(crate::output::stdout().write_all(text_of_id(id)?.as_bytes())?)
}
