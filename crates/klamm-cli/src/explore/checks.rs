//! The checks of the arguments that clap cannot express.

use klamm_explore::supervisor::exploration::port_variable;
use klamm_server::plan::{Action, Step};
use klamm_sorted::SortedSet;

use super::Arguments;
use crate::errors::UsageError;

impl Arguments {
    /// Checks the arguments, names the services, and separates the files of `--feed`.
    pub(super) fn complete(&mut self) -> Result<(), UsageError> {
        if self.runner.is_none() {
            self.cluster.check_explorable()?;
        }
        self.feed_files = self.cluster.records.extract_if(.., |records| records.topic.is_empty()).collect();
        if self.service.len() > 1 {
            for (number, service) in (1..).zip(&mut self.service) {
                if service.name.is_empty() {
                    service.name = format!("service-{number}");
                }
            }
        }
        if self.has_scenarios() && !self.settings().is_service_alone() {
            return Err(UsageError(
                "a scenario needs --service COMMAND and --records instead of a test command; to play one next \
                 to a test, use klamm run --scenario"
                    .to_owned(),
            ));
        }
        self.check_feed().and_then(|()| self.check_names()).map_err(UsageError)
    }

    fn check_feed(&self) -> Result<(), String> {
        match (&self.feed, self.feed_files.first()) {
            (Some(_), None) => Err("--feed needs its lines in --records FILE, without a topic".to_owned()),
            (None, Some(file)) => Err(format!(
                "--records {0} has no topic; expected TOPIC=FILE, such as orders={0}, or add --feed COMMAND",
                file.path.display()
            )),
            _ => Ok(()),
        }
    }

    fn check_names(&self) -> Result<(), String> {
        for (option, commands) in [("--dependency", &self.dependency), ("--ready", &self.ready)] {
            if let Some(unnamed) = commands.iter().find(|command| command.name.is_empty()) {
                let script = crate::secrets::redact_script(&unnamed.script);
                return Err(format!("{option} {script:?} has no name; expected 'NAME: COMMAND'"));
            }
        }
        let mut variables = SortedSet::new();
        if let Some(second) =
            self.settings().processes().find(|process| !variables.insert(port_variable(&process.name)))
        {
            return Err(format!("two services or dependencies have the name {}; rename one", second.name));
        }
        let mut unchecked = SortedSet::from_iter(self.dependency.iter().map(|dependency| &dependency.name));
        match self.ready.iter().find(|ready| !unchecked.remove(&ready.name)) {
            None => Ok(()),
            Some(ready) => Err(format!(
                "--ready has a check for {}, which is no dependency or already has one; give each --dependency \
                 at most one, with the same name",
                ready.name
            )),
        }
    }

    /// Checks that the arguments have the processes and the commands that a fault needs.
    pub(super) fn check_replayable(&self, step: &Step) -> Result<(), UsageError> {
        let (service, dependency) = (&step.point.service, &step.point.dependency);
        let missing = if step.needs_service() && self.service.is_empty() {
            "--service COMMAND".to_owned()
        } else if step.point.traffic.is_some() && !self.settings().is_service_alone() {
            "--records instead of a test command, because its token has a traffic".to_owned()
        } else if step.action == Action::AbortedRecord && !self.settings().writes_input() {
            "--records TOPIC=FILE, and neither a test command nor --feed".to_owned()
        } else if !service.is_empty() && self.service.iter().all(|known| known.name != *service) {
            format!("--service '{service}: COMMAND'")
        } else if !dependency.is_empty() && self.dependency.iter().all(|known| known.name != *dependency) {
            format!("--dependency '{dependency}: COMMAND'")
        } else if step.action.base() == Action::Custom && self.inject.is_none() {
            "--inject COMMAND and --heal COMMAND".to_owned()
        } else {
            return Ok(());
        };
        Err(UsageError(format!("the fault {} needs {missing}", step.action.name())))
    }
}
