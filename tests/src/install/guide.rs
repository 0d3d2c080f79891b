//! Follows the README and the quickstarts as a new user would: runs every command and example as
//! written, in an empty project.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::page::{self, Docs, Instruction};
use super::project::Project;
use super::recipes::{self, Recipes};
use crate::process;

/// A page with instructions, and what they must result in.
#[derive(Debug, Clone, Copy)]
pub struct Guide {
    /// A short name for the log files.
    name: &'static str,
    /// The page's path in the repository.
    pub page: &'static str,
    /// The commands that create an empty project.
    init: &'static [&'static str],
    /// The page's command that runs its example.
    test: &'static str,
    /// Text in that command's output, which shows that the example ran and passed.
    passed: &'static str,
    /// The edit that, according to the page, makes the example fail: the old and the new text.
    edit: (&'static str, &'static str),
    /// Text in the output after that edit, which shows that the example's assertion failed.
    failed: &'static str,
    /// The recipes of the fault injection guide to add to the project before `type_check`.
    recipes: Option<Recipes>,
    /// The commands that check the types of the project.
    type_check: &'static [&'static str],
}

/// What a guide runs and checks, in one version of the documentation.
#[derive(Debug, PartialEq, Eq)]
struct Contents {
    instructions: Vec<Instruction>,
    /// The source file with the recipes.
    recipes: Option<String>,
}

const RUST: Guide = Guide {
    name: "rust",
    page: "docs/guides/quickstart-rust.md",
    init: &["cargo init --vcs none --lib"],
    test: "cargo test",
    passed: "test an_order_is_billed_once_if_an_ack_is_lost ... ok",
    edit: (r#""enable.idempotence", "true""#, r#""enable.idempotence", "false""#),
    failed: "left: 2",
    recipes: None,
    type_check: &[],
};

impl Guide {
    /// The README. It compiles the `klamm` crate and librdkafka.
    pub const README: Self = Self {
        name: "readme",
        page: "README.md",
        passed: "test an_order_is_stored_once_if_its_ack_is_lost ... ok",
        ..RUST
    };
    /// The Rust quickstart. It compiles the `klamm` crate and librdkafka.
    pub const RUST: Self = RUST;
    /// The README of the crate `klamm-process`.
    pub const RUST_PROCESS: Self = Self {
        name: "rust-process",
        page: "crates/klamm-process/README.md",
        passed: "test an_order_survives_a_failover_exactly_once ... ok",
        edit: ("idempotence=#true", "idempotence=#false"),
        failed: "left: Some(2)",
        ..RUST
    };
    /// The Python quickstart.
    pub const PYTHON: Self = Self {
        name: "python",
        page: "docs/guides/quickstart-python.md",
        init: &["python3 -m venv .venv"],
        test: "pytest",
        passed: " 1 passed",
        edit: ("enable_idempotence=True", "enable_idempotence=False"),
        failed: "['a book', 'a book'] == ['a book']",
        recipes: Some(recipes::PYTHON),
        type_check: &[
            "pip install mypy --constraint /path/to/klamm/packages/python/tests/requirements.txt",
            // kafka-python has no type annotations.
            r"printf '[mypy]\n[mypy-kafka.*]\nignore_missing_imports = True\n' > mypy.ini",
            "mypy --strict *.py",
        ],
    };
    /// The Java quickstart.
    pub const JAVA: Self = Self {
        name: "java",
        page: "docs/guides/quickstart-java.md",
        init: &[],
        test: "mvn test",
        passed: "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0",
        edit: (r#""enable.idempotence", true"#, r#""enable.idempotence", false"#),
        failed: "but was: <[a book, a book]>",
        // The run after the edit compiles the recipes.
        recipes: Some(recipes::JAVA),
        type_check: &[],
    };
    /// The Quarkus guide.
    pub const QUARKUS: Self = Self {
        name: "quarkus",
        page: "docs/guides/quarkus.md",
        edit: ("kafka.enable.idempotence=true", "kafka.enable.idempotence=false"),
        recipes: None,
        ..Self::JAVA
    };
    /// The JavaScript quickstart.
    pub const JAVASCRIPT: Self = Self {
        name: "javascript",
        page: "docs/guides/quickstart-javascript.md",
        init: &["npm init --yes"],
        test: "node --test",
        passed: " pass 1\n",
        edit: ("idempotent: true", "idempotent: false"),
        failed: "Expected values to be strictly deep-equal",
        recipes: Some(recipes::TYPESCRIPT),
        type_check: &[
            "cp orders.test.mjs orders.mts",
            r#"npm install $(node -p 'Object.entries(require("/path/to/klamm/package.json").devDependencies)
                .map((pinned) => pinned.join("@")).join(" ")')"#,
            "node_modules/.bin/tsc --strict --noEmit --module nodenext --types node *.mts",
        ],
    };
    /// The Go quickstart.
    pub const GO: Self = Self {
        name: "go",
        page: "docs/guides/quickstart-go.md",
        init: &[],
        test: "go test",
        passed: "PASS\nok  \torders",
        edit: ("kgo.NewClient(", "kgo.NewClient(kgo.DisableIdempotentWrite(), "),
        failed: "got 2 records, want 1",
        recipes: Some(recipes::GO),
        type_check: &["go vet"],
    };
    /// The command-line quickstart. It needs the ports 9092 to 9094.
    pub const COMMAND_LINE: Self = Self {
        name: "command-line",
        page: "docs/guides/quickstart.md",
        init: &[],
        test: "klamm scenario run orders.kdl",
        passed: "PASSED",
        edit: ("idempotence=#true", "idempotence=#false"),
        failed: "FAILED",
        recipes: None,
        type_check: &[],
    };
    /// All guides.
    pub const ALL: [Self; 9] = [
        Self::COMMAND_LINE,
        Self::PYTHON,
        Self::JAVASCRIPT,
        Self::JAVA,
        Self::QUARKUS,
        Self::GO,
        Self::RUST_PROCESS,
        Self::README,
        Self::RUST,
    ];

    /// Follows the page in an empty project, checks the project's types, and checks that the
    /// example can fail. `binary` replaces the build in the commands that compile klamm. If it is
    /// `None`, those commands run as written, too.
    ///
    /// # Errors
    ///
    /// Fails if the page has a code block that cannot be run, or a command's result is
    /// unexpected.
    pub fn follow(&self, binary: Option<&Path>) -> Result<()> {
        self.follow_in(&mut Project::new(&Docs::current(), self.name, binary)?).context(self.page)
    }

    /// Follows a release's version of the page, unless it has today's instructions and recipes.
    ///
    /// # Errors
    ///
    /// Fails if a command fails, or does not print what the page shows.
    pub fn follow_released(&self, released: &Docs, binary: &Path) -> Result<()> {
        if !released.has(self.page) {
            return Ok(());
        }
        let contents = self.contents(released)?;
        if contents == self.contents(&Docs::current())? {
            return Ok(());
        }
        let mut project = Project::new(released, self.name, Some(binary))?;
        // Up to 0.6.0, the Go quickstart starts in an existing module.
        let go_init = "go mod init orders";
        let creates_module = contents.instructions.contains(&Instruction::Run(go_init.to_owned()));
        if self.name == Self::GO.name && !creates_module {
            project.run(go_init)?;
        }
        self.run(&mut project, &contents)?;
        if contents.recipes.is_some() && self.type_check.is_empty() {
            // This compiles the recipes.
            project.run(self.test)?;
        }
        Ok(())
    }

    fn contents(&self, docs: &Docs) -> Result<Contents> {
        let instructions = page::instructions(&docs.read(self.page)?)?;
        Ok(Contents { instructions, recipes: self.recipes.map(|recipes| recipes.source(docs)).transpose()? })
    }

    fn follow_in(&self, project: &mut Project<'_>) -> Result<()> {
        let contents = self.contents(&Docs::current())?;
        let outputs = self.run(project, &contents)?;
        ensure!(!outputs.is_empty(), "no `{}` command", self.test);
        for output in outputs {
            let has_passed = output.contains(self.passed);
            ensure!(has_passed, "`{}` did not pass the example:\n{}", self.test, process::tail(&output));
        }
        self.check_example_can_fail(project, &contents.instructions)
    }

    /// Runs the instructions and the type check. Returns the output of each run of the example.
    fn run(&self, project: &mut Project<'_>, contents: &Contents) -> Result<Vec<String>> {
        let mut test_outputs = Vec::new();
        self.init.iter().try_for_each(|command| project.run(command).map(drop))?;
        let mut output = String::new();
        let mut has_example = false;
        for instruction in &contents.instructions {
            match instruction {
                Instruction::Save { file, code } => {
                    project.save(file, code)?;
                    has_example = true;
                }
                // Before the page's first example, this command runs klamm's own tests.
                Instruction::Run(command) if command == "cargo test" && !has_example => {}
                Instruction::Run(command) => {
                    output = project.run(command)?;
                    if command == self.test {
                        test_outputs.push(output.clone());
                    }
                }
                Instruction::Compare(shown) => {
                    // A code block does not show the blank lines that end an output.
                    let matches = output.trim_end().ends_with(shown.trim_end());
                    ensure!(matches, "the page shows\n{shown}but the output is\n{output}");
                }
            }
        }
        if let (Some(recipes), Some(source)) = (&self.recipes, &contents.recipes) {
            project.save(recipes.file, source)?;
        }
        self.type_check.iter().try_for_each(|command| project.run(command).map(drop))?;
        Ok(test_outputs)
    }

    fn check_example_can_fail(&self, project: &Project<'_>, instructions: &[Instruction]) -> Result<()> {
        let (old, new) = self.edit;
        for instruction in instructions {
            if let Instruction::Save { file, code } = instruction {
                project.save(file, &code.replace(old, new))?;
            }
        }
        let result = project.try_run(self.test)?;
        ensure!(
            !result.status.success() && result.stdout.contains(self.failed),
            "with `{new}`, the example must fail with `{}`:\n{}\n{}",
            self.failed,
            process::tail(&result.stdout),
            process::tail(&result.stderr)
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::install::project::{BUILD, EXPORT_PATH};

    /// The READMEs of the packages, each with the guide whose code it repeats.
    const READMES: [(&str, Guide); 4] = [
        ("packages/python/README.md", Guide::PYTHON),
        ("packages/java/README.md", Guide::JAVA),
        ("packages/javascript/README.md", Guide::JAVASCRIPT),
        ("packages/go/README.md", Guide::GO),
    ];

    /// Returns a page without the section for klamm's own developers.
    fn for_users(page: &str) -> String {
        page::read(page).unwrap().split("\n## Development\n").next().unwrap().to_owned()
    }

    fn instructions(guide: &Guide) -> Vec<Instruction> {
        page::instructions(&page::read(guide.page).unwrap()).context(guide.page).unwrap()
    }

    #[test]
    fn every_quickstart_has_a_guide() {
        for entry in std::fs::read_dir(crate::workspace::root().join("docs/guides")).unwrap() {
            let page = format!("docs/guides/{}", entry.unwrap().file_name().display());
            let is_followed = Guide::ALL.iter().any(|guide| guide.page == page);
            assert!(is_followed || !page.contains("quickstart"), "add {page} to Guide::ALL");
        }
    }

    #[test]
    fn language_guides_reuse_the_build_of_the_readme_and_need_no_release() {
        let build = [BUILD, EXPORT_PATH].map(|command| Instruction::Run(command.to_owned()));
        for guide in [Guide::PYTHON, Guide::JAVA, Guide::QUARKUS, Guide::JAVASCRIPT, Guide::GO] {
            assert_eq!(instructions(&guide)[..2], build, "{}", guide.page);
            let page = page::read(guide.page).unwrap();
            assert!(!page.contains("cargo xtask") && !page.contains("cargo install"), "{}", guide.page);
        }
    }

    #[test]
    fn every_inline_command_is_run_by_a_guide() {
        let run: Vec<_> = Guide::ALL.iter().flat_map(instructions).collect();
        for page in Guide::ALL.map(|guide| guide.page).into_iter().chain(READMES.map(|(page, _)| page)) {
            for command in page::inline_commands(&for_users(page)) {
                let is_run = run.contains(&Instruction::Run(command.clone()));
                assert!(is_run, "{page}: no guide runs `{command}`; move it to an `sh` block");
            }
        }
    }

    #[test]
    fn package_readmes_repeat_the_code_of_their_quickstarts() {
        let unindented = |code: &str| code.lines().map(str::trim).collect::<Vec<_>>().join("\n");
        for (readme, guide) in READMES {
            let tested = page::blocks(&page::read(guide.page).unwrap()).unwrap();
            for block in page::blocks(&for_users(readme)).unwrap() {
                let is_tested =
                    tested.iter().any(|it| unindented(&it.code).contains(&unindented(&block.code)));
                assert!(is_tested, "{readme}:{}: this code is not in {}", block.line, guide.page);
            }
        }
    }
}
