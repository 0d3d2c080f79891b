//! Runs the `console` blocks of a guide. Unlike its other examples, they need an installation,
//! fixed ports or several seconds.

use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};

use super::examples::{MARKER, first_missing_line};
use super::page::{self, Block, Docs, Instruction};
use super::project::{EXPORT_PATH, Project};
use crate::process::Running;
use crate::{TIMEOUT, wait_until};

/// A guide whose `console` blocks show a command and its output.
#[derive(Debug, Clone, Copy)]
pub struct Transcripts {
    /// The name of the page in `docs/guides`.
    name: &'static str,
    /// The quickstart whose installation the guide builds on.
    quickstart: &'static str,
    /// A step that the guide describes only in prose.
    manual_step: Option<ManualStep>,
}

#[derive(Debug, Clone, Copy)]
struct ManualStep {
    /// Text in the code block that follows the step.
    before: &'static str,
    command: &'static str,
}

/// A `console` block that shows output.
#[derive(Debug, PartialEq, Eq)]
struct Transcript {
    script: String,
    shown: String,
}

impl Transcript {
    fn parse(block: &Block) -> Option<Self> {
        let (mut script, mut shown) = (String::new(), String::new());
        for line in block.code.split_inclusive('\n') {
            match line.strip_prefix("$ ") {
                Some(command) => script.push_str(command),
                None if script.ends_with("\\\n") => script.push_str(line),
                None => shown.push_str(line),
            }
        }
        (block.language == "console" && !shown.is_empty()).then_some(Self { script, shown })
    }
}

impl Transcripts {
    /// The guide to exploring tests.
    pub const EXPLORE: Self = Self { name: "explore", quickstart: "quickstart", manual_step: None };
    /// The guide to exploring a service. It needs curl and PostgreSQL.
    pub const EXPLORE_SERVICE: Self = Self { name: "explore-service", ..Self::EXPLORE };
    /// The guide to exploring JUnit tests.
    pub const EXPLORE_JUNIT: Self = Self {
        name: "explore-junit",
        quickstart: "quickstart-java",
        manual_step: Some(ManualStep {
            before: "mvn clean test",
            command: r#"rm src/test/resources/junit-platform.properties && sed -i.old -e /^@KlammTest/d \
                -e 's/@Test/@KlammTest(topics = "orders:1:3", explore = true)/' src/test/java/*.java"#,
        }),
    };
    /// The guide to the proxy. It needs the ports 8080, 9092 to 9094, and 9192 to 9195.
    pub const PROXY: Self = Self {
        name: "proxy",
        manual_step: Some(ManualStep { before: "klamm proxy ", command: "klamm serve --topic orders" }),
        ..Self::EXPLORE
    };
    /// The guide to the Schema Registry.
    pub const SCHEMA_REGISTRY: Self = Self { name: "schema-registry", ..Self::EXPLORE };
    /// All guides with transcripts.
    pub const ALL: [Self; 5] =
        [Self::EXPLORE, Self::EXPLORE_SERVICE, Self::EXPLORE_JUNIT, Self::PROXY, Self::SCHEMA_REGISTRY];

    /// Follows the guide in an empty project, up to its last transcript, with `binary` as `klamm`.
    ///
    /// # Errors
    ///
    /// Fails if an installation fails, or with all commands that do not print what the page shows.
    pub fn follow(&self, binary: &Path) -> Result<()> {
        self.follow_in(&Docs::current(), binary)
    }

    /// Follows a release's version of the guide, unless it has today's code blocks.
    ///
    /// # Errors
    ///
    /// As [`Transcripts::follow`].
    pub fn follow_released(&self, released: &Docs, binary: &Path) -> Result<()> {
        let code = |docs: &Docs| -> Result<Vec<String>> {
            Ok(page::blocks(&docs.read(&self.page())?)?.into_iter().map(|block| block.code).collect())
        };
        if released.has(&self.page()) && code(released)? != code(&Docs::current())? {
            self.follow_in(released, binary)?;
        }
        Ok(())
    }

    /// Returns the guide's path in the repository.
    pub fn page(&self) -> String {
        guide_path(self.name)
    }

    fn follow_in(&self, docs: &Docs, binary: &Path) -> Result<()> {
        let mut project = Project::new(docs, self.name, Some(binary))?;
        self.install(docs, &mut project)?;
        let blocks = page::blocks(&docs.read(&self.page())?)?;
        let last = blocks.iter().rposition(|block| Transcript::parse(block).is_some());
        let last = last.context("the guide has no `console` block with output")?;
        let (mut proxies, mut failures) = (Vec::new(), Vec::new());
        for (index, block) in blocks[..=last].iter().enumerate() {
            if let Some(step) = self.manual_step.filter(|step| block.code.contains(step.before)) {
                project.run(step.command)?;
            }
            let is_marked = blocks.get(index + 1).is_some_and(|next| next.introduction.contains(MARKER));
            if let Some(file) = block.file() {
                project.save(&file, &block.code)?;
            } else if let Some(Transcript { script, shown }) = Transcript::parse(block) {
                let output = project.try_run(&format!("exec 2>&1\n{script}"))?.stdout;
                if let Some(missing) = first_missing_line(&shown, &output) {
                    let line = block.line;
                    failures.push(format!("line {line} shows `{missing}`, but the output is\n{output}"));
                }
            } else if block.code.starts_with("klamm proxy ") {
                proxies.push(start_proxy(&project, block.code.trim())?);
            } else if block.language == "sh" && !is_marked {
                project.run(&format!("set -e\n{}", block.code))?;
            }
        }
        drop(proxies);
        ensure!(failures.is_empty(), "{}.md: {}", self.name, failures.join("\n\n"));
        Ok(())
    }

    /// Runs the quickstart's installation commands, and saves its build file.
    fn install(&self, docs: &Docs, project: &mut Project<'_>) -> Result<()> {
        for instruction in page::instructions(&docs.read(&guide_path(self.quickstart))?)? {
            match instruction {
                Instruction::Run(command)
                    if command == EXPORT_PATH || command.starts_with("mvn install ") =>
                {
                    project.run(&command)?;
                }
                Instruction::Save { file, code } if file == "pom.xml" => project.save(&file, &code)?,
                _ => {}
            }
        }
        Ok(())
    }
}

fn guide_path(name: &str) -> String {
    format!("docs/guides/{name}.md")
}

/// Starts a proxy, and waits until it has printed its addresses.
fn start_proxy(project: &Project<'_>, command: &str) -> Result<Running> {
    let proxy = project.start("proxy-command", command)?;
    if wait_until(TIMEOUT, || proxy.stdout().contains("bootstrap.servers").then_some(())).is_none() {
        bail!("`{command}` did not start\n{}", proxy.stderr());
    }
    Ok(proxy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_separated_from_their_output() {
        let text = "```console\n$ a \\\n  b\n$ c\ndone\n```\n```console\n$ a\n```\n```text\ndone\n```\n";
        let parsed = Vec::from_iter(page::blocks(text).unwrap().iter().filter_map(Transcript::parse));
        assert_eq!(parsed, [Transcript { script: "a \\\n  b\nc\n".into(), shown: "done\n".into() }]);
    }
}
