//! Extracts the commands and examples from a Markdown page.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};

use crate::workspace;

/// The words before the name of the file that the next code block is saved as.
const SAVE_AS: &str = "ave this as `";
/// The paragraph before a block that shows the output of the previous command.
const OUTPUT: &str = "Its output ends with:";

/// A fenced code block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub language: String,
    pub code: String,
    /// The paragraph before the block, on one line.
    pub(super) introduction: String,
    /// The line number of the opening fence.
    pub line: usize,
}

impl Block {
    /// Returns the name of the file that the reader saves this block as, if any.
    pub(super) fn file(&self) -> Option<String> {
        let (_, rest) = self.introduction.split_once(SAVE_AS)?;
        let (file, _) = rest.split_once('`')?;
        Some(file.to_owned())
    }
}

/// An action that a page asks its reader to take.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Instruction {
    /// Runs a shell command.
    Run(String),
    /// Saves an example in the project.
    Save { file: String, code: String },
    /// Compares the end of the previous command's output.
    Compare(String),
}

/// The documentation of the working tree or of a release.
#[derive(Debug, Clone)]
pub struct Docs {
    root: PathBuf,
}

/// A part of the documentation that does not work.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The page, and the line or name in it.
    pub place: String,
    pub message: String,
}

impl Docs {
    /// Returns the documentation of the working tree.
    pub fn current() -> Self {
        Self::at(&workspace::root())
    }

    /// Returns the documentation in a copy of the repository.
    pub fn at(root: &Path) -> Self {
        Self { root: root.to_owned() }
    }

    /// Reads a page, given its path in the repository.
    ///
    /// # Errors
    ///
    /// Fails if the page does not exist.
    pub fn read(&self, page: &str) -> Result<String> {
        fs::read_to_string(self.root.join(page)).with_context(|| format!("cannot read {page}"))
    }

    pub(super) fn is_current(&self) -> bool {
        self.root == workspace::root()
    }

    pub(super) fn has(&self, page: &str) -> bool {
        self.root.join(page).exists()
    }

    /// Returns the paths of the guides and the reference pages.
    ///
    /// # Errors
    ///
    /// Fails if one of their directories does not exist.
    pub fn pages(&self) -> Result<Vec<String>> {
        let mut pages = Vec::new();
        for folder in ["docs/guides", "docs/reference"] {
            for entry in fs::read_dir(self.root.join(folder)).context(folder)? {
                pages.push(format!("{folder}/{}", entry?.file_name().display()));
            }
        }
        pages.retain(|page| page.ends_with(".md"));
        pages.sort();
        Ok(pages)
    }
}

/// Reads a page of the working tree.
#[cfg(test)]
pub(super) fn read(page: &str) -> Result<String> {
    Docs::current().read(page)
}

/// Returns a page's code blocks, including those in lists and quotes.
///
/// # Errors
///
/// Fails if a block is not fenced with backticks, or not closed.
pub fn blocks(text: &str) -> Result<Vec<Block>> {
    let (mut blocks, mut paragraph, mut is_new_paragraph) = (Vec::new(), Vec::new(), true);
    let mut lines = (1..).zip(text.lines());
    while let Some((number, line)) = lines.next() {
        let Some((indent, language)) = line.split_once("```") else {
            let is_indented_code = is_new_paragraph && line.starts_with("    ");
            if is_indented_code || line.trim_start().starts_with("~~~") {
                bail!("line {number}: use a code block that starts with three backticks and a language");
            }
            if is_new_paragraph && !line.is_empty() {
                paragraph.clear();
            }
            is_new_paragraph = line.is_empty();
            paragraph.push(line);
            continue;
        };
        let mut code = String::new();
        loop {
            let (_, line) =
                lines.next().with_context(|| format!("line {number}: the block is not closed"))?;
            let line = line.strip_prefix(indent).unwrap_or(line);
            if line == "```" {
                break;
            }
            code.extend([line, "\n"]);
        }
        let introduction = std::mem::take(&mut paragraph).join(" ");
        blocks.push(Block { language: language.to_owned(), code, introduction, line: number });
    }
    Ok(blocks)
}

/// Returns a page's instructions in order. Each line of an `sh` block is a command. Any other block
/// must follow a paragraph that names its file, or be an excerpt of such a file, except a `text`
/// block, which shows output.
pub(super) fn instructions(text: &str) -> Result<Vec<Instruction>> {
    let mut instructions = Vec::new();
    let blocks = blocks(text)?;
    for block in &blocks {
        let file = block.file();
        let is_excerpt =
            blocks.iter().any(|other| other.file().is_some() && other.code.contains(&block.code));
        let Block { language, code, introduction, line } = block.clone();
        if let Some(file) = file {
            instructions.push(Instruction::Save { file, code });
        } else if introduction.trim() == OUTPUT {
            instructions.push(Instruction::Compare(code));
        } else if language == "sh" {
            let commands =
                code.lines().map(|line| line.split_once(" #").map_or(line, |(command, _)| command));
            let commands = commands.map(str::trim).filter(|command| !command.is_empty());
            instructions.extend(commands.map(|command| Instruction::Run(command.to_owned())));
        } else if language != "text" && !is_excerpt {
            bail!(
                "line {line}: cannot run this `{language}` block; make it an `sh` block, or introduce it \
                 with \"Save this as `FILE`\""
            );
        }
    }
    Ok(instructions)
}

/// Returns the inline code spans of a page that are commands of a package manager or build tool.
#[cfg(test)]
pub(super) fn inline_commands(text: &str) -> Vec<String> {
    const TOOLS: [&str; 7] = ["cargo ", "go ", "mvn ", "node ", "npm ", "npx ", "pip "];
    let prose = text.split("```").step_by(2).collect::<String>().replace('\n', " ");
    let spans = prose.split('`').skip(1).step_by(2);
    spans.filter(|span| TOOLS.iter().any(|tool| span.starts_with(tool))).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_and_files_are_extracted_in_order() {
        let text =
            "```sh\nmake a   # builds\nmake b\n```\n\nSave this\nas `a/b.py`:\n\n```python\nx = 1\n```\n";
        let save = Instruction::Save { file: "a/b.py".to_owned(), code: "x = 1\n".to_owned() };
        let run = |command: &str| Instruction::Run(command.to_owned());
        assert_eq!(instructions(text).unwrap(), [run("make a"), run("make b"), save]);
    }

    #[test]
    fn readme_shows_output_that_is_compared() {
        let instructions = instructions(&read("README.md").unwrap()).unwrap();
        assert!(instructions.iter().any(|it| matches!(it, Instruction::Compare(_))));
    }

    #[test]
    fn block_that_cannot_be_run_is_an_error() {
        for (text, error) in [
            ("An example:\n\n```python\nx = 1\n```\n", "line 3: cannot run this `python` block"),
            ("Save this as `a.py`.\n\nOr:\n\n```python\nx\n```\n", "line 5: cannot run this `python` block"),
            (
                "Save this as `a.py`:\n```python\nx\n```\n```go\ny\n```\n",
                "line 5: cannot run this `go` block",
            ),
            ("- Run:\n  ```console\n  $ make\n  ```\n", "line 2: cannot run this `console` block"),
            ("Run:\n\n    make\n", "line 3: use a code block"),
            ("~~~sh\nmake\n~~~\n", "line 1: use a code block"),
            ("```sh\nmake\n", "line 1: the block is not closed"),
        ] {
            let actual = instructions(text).unwrap_err().to_string();
            assert!(actual.starts_with(error), "{text}\n{actual}");
        }
    }

    #[test]
    fn inline_commands_are_found_outside_of_blocks() {
        let text = "Run `pip install\nx`, not `x`.\n```sh\necho `go version`\n```\nThen `go test`.";
        assert_eq!(inline_commands(text), ["pip install x", "go test"]);
    }
}
