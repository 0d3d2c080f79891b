//! Reads the scenarios of `--scenario`.

use std::path::Path;

use klamm_explore::supervisor::exploration::ScenarioText;
use klamm_server::plan::Plan;

use super::Arguments;
use crate::scenario::included;
use crate::serve::scenario;

/// The value of `--scenario` that selects the included scenarios that fit the service.
const ALL: &str = "all";

/// Returns the named scenarios, and then the included ones. The token of a replay can name one too.
pub(super) fn read(arguments: &Arguments) -> anyhow::Result<Vec<ScenarioText>> {
    let paths = &arguments.cluster.scenario.scenario;
    let is_all = |path: &Path| path == Path::new(ALL) && path.symlink_metadata().is_err();
    let mut texts = Vec::new();
    for path in paths.iter().filter(|path| !is_all(path)) {
        texts.push(ScenarioText {
            name: path.display().to_string(),
            text: scenario::read(path)?,
            is_named: true,
        });
    }
    let included = match arguments.replay.as_ref().and_then(Plan::scenario) {
        _ if paths.iter().any(|path| is_all(path)) => included::for_applications()?,
        Some(replayed) if paths.is_empty() => vec![replayed.id.clone()],
        _ => Vec::new(),
    };
    for id in included {
        texts.push(ScenarioText { text: included::text_of_id(&id)?, name: id, is_named: paths.is_empty() });
    }
    Ok(texts)
}
