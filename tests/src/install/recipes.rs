//! Wraps the recipes of the fault injection guide in functions, so that a type checker can check
//! them. They cannot run, because they leave out the client.

use anyhow::{Result, ensure};

use super::page::{self, Docs};

const PAGE: &str = "docs/guides/faults.md";

/// The source file for the recipes of one language.
#[derive(Debug, Clone, Copy)]
pub(super) struct Recipes {
    /// The language of the code blocks.
    language: &'static str,
    /// The file's path in a project.
    pub(super) file: &'static str,
    /// The text before the first recipe, and after the last.
    file_wrapper: (&'static str, &'static str),
    /// The text before and after each recipe. `NAME` is replaced with a unique name.
    function_wrapper: (&'static str, &'static str),
}

pub(super) const PYTHON: Recipes = Recipes {
    language: "python",
    file: "recipes.py",
    file_wrapper: ("from klamm import Cluster\n", ""),
    function_wrapper: ("def NAME(klamm: Cluster) -> None:\n", ""),
};

pub(super) const JAVA: Recipes = Recipes {
    language: "java",
    file: "src/test/java/Recipes.java",
    file_wrapper: (
        "import static org.junit.jupiter.api.Assertions.assertEquals;\nimport klamm.*;\nclass Recipes {\n",
        "}\n",
    ),
    function_wrapper: ("void NAME(Klamm klamm) {\n", "}\n"),
};

pub(super) const TYPESCRIPT: Recipes = Recipes {
    language: "js",
    file: "recipes.mts",
    file_wrapper: ("import assert from 'node:assert/strict';\nimport type { Cluster } from 'klamm';\n", ""),
    function_wrapper: ("async function NAME(cluster: Cluster) {\n", "}\n"),
};

pub(super) const GO: Recipes = Recipes {
    language: "go",
    file: "recipes_test.go",
    file_wrapper: ("package orders\nimport (\"testing\"; \"time\"; \"klamm\"; \"klamm/steps\")\n", ""),
    function_wrapper: ("func NAME(t *testing.T, cluster *klamm.Cluster) {\n", "}\n"),
};

impl Recipes {
    /// Returns the file's content.
    pub(super) fn source(&self, docs: &Docs) -> Result<String> {
        let (before, after) = self.function_wrapper;
        let mut source = self.file_wrapper.0.to_owned();
        let mut count = 0;
        for block in page::blocks(&docs.read(PAGE)?)? {
            // The complete examples are run by `documented_examples`.
            // `snippets` checks those in Rust.
            if block.file().is_some() || matches!(block.language.as_str(), "sh" | "text" | "rust") {
                continue;
            }
            let is_known = [PYTHON, JAVA, TYPESCRIPT, GO].iter().any(|it| it.language == block.language);
            ensure!(is_known, "{PAGE}:{}: cannot check a `{}` block", block.line, block.language);
            if block.language == self.language {
                count += 1;
                source.push_str(&before.replace("NAME", &format!("recipe{count}")));
                source.extend(block.code.lines().flat_map(|line| ["    ", line, "\n"]));
                source.push_str(after);
            }
        }
        Ok(source + self.file_wrapper.1)
    }
}
