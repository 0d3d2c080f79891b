//! Checks the course in `docs/concepts/`. Each scene passes. Each task fails as given, and passes
//! with the solution on its page.

use std::path::PathBuf;

use klamm_scenario::{Options, run};

const SCENE: &str = "<!-- scene -->\n";
const MARK: &str = "<!-- task -->\n";
const PLACEHOLDER: &str = "// Your steps go here.\n";

/// Returns the chapters, in order.
fn chapters() -> Vec<PathBuf> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs/concepts");
    let contents = std::fs::read_to_string(folder.join("README.md")).unwrap();
    let lines = contents.lines().filter(|line| line.starts_with(|first: char| first.is_ascii_digit()));
    lines.map(|item| folder.join(item.split(['(', ')']).nth(1).unwrap())).collect()
}

fn passes(text: &str) -> bool {
    let reports = run("mine.kdl", text, Options::default());
    reports
        .unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)))
        .iter()
        .all(|report| report.passed())
}

/// Returns the contents of the KDL code blocks in Markdown.
fn code_blocks(markdown: &str) -> impl Iterator<Item = &str> {
    markdown.split("```kdl\n").skip(1).map(|text| text.split("```").next().unwrap_or_default())
}

#[test]
fn each_scene_passes() {
    for path in chapters() {
        let page = std::fs::read_to_string(&path).unwrap();
        let scenes: Vec<_> = page.split("\n## ").filter(|section| section.contains(SCENE)).collect();
        assert!(!scenes.is_empty(), "{} has no scene", path.display());
        for scene in scenes {
            let text: String = code_blocks(scene).collect();
            assert!(passes(&text), "{}: this scene fails:\n{text}", path.display());
        }
    }
}

#[test]
fn each_task_fails_until_solved() {
    let chapters = chapters();
    assert_eq!(chapters.len(), 13);
    for path in chapters {
        let name = path.display();
        let page = std::fs::read_to_string(&path).unwrap();
        let (_, task) = page.split_once(MARK).unwrap_or_else(|| panic!("{name} has no task"));
        let mut texts = code_blocks(task);
        let (text, solution) = (texts.next().unwrap(), texts.next().unwrap());
        assert!(text.contains(PLACEHOLDER), "{name} has no placeholder for the steps");
        assert!(!passes(text), "{name}: the task passes without a solution");
        assert!(passes(&text.replace(PLACEHOLDER, solution)), "{name}: the solution does not pass");
    }
}
