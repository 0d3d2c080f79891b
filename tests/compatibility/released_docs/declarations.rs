//! Lists the names that the packages and the crates declare, by searching their sources.
//!
//! A name counts wherever an interface declares it, so this finds a name that is gone, but not one
//! that has moved to another type. The examples check the types.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::workspace;

/// A set of names that users rely on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Interface {
    Python,
    Java,
    JavaScript,
    Go,
    /// The typed steps and expectations, which have the same names as many methods of a cluster.
    PythonSteps,
    JavaSteps,
    JavaScriptSteps,
    GoSteps,
    /// The crate `klamm` and its attribute.
    Rust,
    RustProcess,
    /// The types that `klamm` exports from the engine's crates.
    RustEngine,
    /// The long options of the binary.
    Flags,
    /// The same for Kafka's tools and init scripts, which `klamm --help` does not list.
    ToolFlags,
    /// The fields of JSON output.
    Json,
    /// Keywords, error names, kinds of findings and environment variables.
    Keywords,
}

const RUST_ITEMS: &[&str] = &[
    r"\bpub (const |async )*(fn|struct|enum|trait|type|mod|const) \K\w+",
    r"\bpub \K\w+(?=:)",
    // A variant, and the fields of one.
    r"^    \K[A-Z]\w*(?=,|\(| \{)",
    r"^        \K[a-z_]+(?=: [A-Za-z][\w<>]*,$)",
    // An entry in the table of APIs or of error codes.
    r"^ +\K[A-Z]\w*(?= (= )?\d+[ ,])",
    // An option of `#[klamm::test]`.
    r#"define\("\K\w+"#,
];
/// A field of a Rust struct.
const FIELD: &str = r"^ +(pub\S* )?\K\w+(?=: [&A-Za-z].*,$)";
const FLAGS: &[&str] = &[r#"\blong = "\K[\w-]+"#, FIELD];
const SHARED_METHODS: &str = "crates/support/klamm-test-support/src";
const SHARED_TYPES: &str = "crates/kafka/klamm-types/src";
const ALL_CRATES: &[&str] = &["crates/*/src/*.rs"];

/// Where an interface is declared, and how.
struct Sources {
    /// The files, as git's pathspecs.
    paths: &'static [&'static str],
    /// Perl-compatible regular expressions that match a name. `\K` omits the text before it.
    patterns: &'static [&'static str],
}

impl Interface {
    pub(super) const ALL: [Self; 15] = [
        Self::Python,
        Self::Java,
        Self::JavaScript,
        Self::Go,
        Self::PythonSteps,
        Self::JavaSteps,
        Self::JavaScriptSteps,
        Self::GoSteps,
        Self::Rust,
        Self::RustProcess,
        Self::RustEngine,
        Self::Flags,
        Self::ToolFlags,
        Self::Json,
        Self::Keywords,
    ];

    /// Returns the interface that may declare a documented name which this one lacks.
    pub(super) const fn fallback(self) -> Self {
        match self {
            Self::Python => Self::PythonSteps,
            Self::Java => Self::JavaSteps,
            Self::JavaScript => Self::JavaScriptSteps,
            Self::Go => Self::GoSteps,
            Self::Rust => Self::RustEngine,
            other => other,
        }
    }

    const fn sources(self) -> Sources {
        match self {
            Self::Python => Sources {
                paths: &["packages/python/src/*.py", ":!*/_generated.py"],
                patterns: &[
                    r"\b(def|class) \K\w+",
                    // A parameter or a field, and an attribute.
                    r"(^ +|[(,] ?)\K\w+(?=: \S)",
                    r"(^|^    |self\.)\K\w+(?= = |: )",
                    r#""\K--klamm-[a-z-]+"#,
                ],
            },
            Self::Java => Sources {
                paths: &["packages/java/*src/main/*.java", ":!*/Steps.java", ":!*/Expected.java"],
                patterns: &[
                    r"\bpublic [^=(;]*?\K\w+(?=\()",
                    r"\b(class|record|interface|enum) \K\w+",
                    // A member of an annotation, and a component of a record.
                    r"\w+(?=\(\) default\b)",
                    r"^(?!.*\brecord ).*\w\(.*(*SKIP)(*FAIL)|(^ +|[(,] ?)[\w.<>\[\]]+ \K\w+(?=,|\) \{)",
                ],
            },
            Self::JavaScript => Sources {
                paths: &["packages/javascript/src/*.ts", ":!*/generated.ts"],
                patterns: &[
                    r"\bexport (async )?(const|function|class|interface|type|\* as) \K\w+",
                    r"^  ((static|async|get|readonly) )*\K\w+(?=\??[(<:]| =)",
                ],
            },
            Self::Go => Sources {
                paths: &[":(glob)packages/go/*.go", "packages/go/testcontainers/*.go", ":!*_test.go"],
                patterns: &[r"^(func (\([^)]*\) )?|type |var |const |\t)\K[A-Z]\w*"],
            },
            Self::PythonSteps => {
                Sources { paths: &["packages/python/*/_generated.py"], ..Self::Python.sources() }
            }
            Self::JavaSteps => Sources {
                paths: &["packages/java/*/Steps.java", "packages/java/*/Expected.java"],
                ..Self::Java.sources()
            },
            Self::JavaScriptSteps => {
                Sources { paths: &["packages/javascript/src/generated.ts"], ..Self::JavaScript.sources() }
            }
            Self::GoSteps => {
                Sources { paths: &["packages/go/steps", "packages/go/expected"], ..Self::Go.sources() }
            }
            Self::Rust => Sources {
                paths: &["crates/klamm/src", "crates/support/klamm-macros/src", SHARED_METHODS, SHARED_TYPES],
                patterns: RUST_ITEMS,
            },
            Self::RustProcess => Sources {
                paths: &["crates/klamm-process/src", SHARED_METHODS, SHARED_TYPES],
                patterns: RUST_ITEMS,
            },
            Self::RustEngine => Sources { paths: ALL_CRATES, patterns: RUST_ITEMS },
            Self::Flags => Sources { paths: &["crates/klamm-cli/src", ":!*/kafka_tools/*"], patterns: FLAGS },
            Self::ToolFlags => Sources {
                paths: &["crates/*/kafka_tools/*", "crates/*klamm-compose/src/*", "crates/*/src/compose/*"],
                patterns: FLAGS,
            },
            Self::Json => Sources { paths: ALL_CRATES, patterns: &[r#""\K\w+(?="[:\],.])"#, FIELD] },
            Self::Keywords => Sources { paths: ALL_CRATES, patterns: &[r#""\K\w+[-_][\w-]+(?=")"#] },
        }
    }

    /// Returns the names that the interface declares in a commit, or else in the working tree.
    pub(super) fn declarations(self, commit: Option<&str>) -> Result<BTreeSet<String>> {
        let Sources { paths, patterns } = self.sources();
        let mut names = BTreeSet::new();
        for pattern in patterns {
            let mut git = Command::new("git");
            git.args(["grep", "-h", "--only-matching", "--no-line-number", "--no-column", "--no-color"]);
            git.args(["--perl-regexp", "-e", pattern, commit.unwrap_or("--untracked"), "--"]).args(paths);
            let output = git.arg(":!*/tests.rs").current_dir(workspace::root()).output().context("git")?;
            // The exit code is 1 if nothing matches.
            let has_run = matches!(output.status.code(), Some(0 | 1));
            ensure!(has_run, "{git:?}: {}", String::from_utf8_lossy(&output.stderr));
            names.extend(String::from_utf8(output.stdout)?.lines().map(str::to_owned));
        }
        if matches!(self, Self::Flags | Self::ToolFlags) {
            names = names.iter().map(|field| format!("--{}", field.replace('_', "-"))).collect();
        }
        Ok(names)
    }
}
