//! Checks that the packages' own tests run the guides' examples in Java, Go, Python and JavaScript.
//!
//! `snippets` checks the examples in Rust, and `examples` runs those that a page saves as a file.

use super::page;

/// The test file of each language, by the name that its code blocks have.
const TEST_FILES: [(&str, &str); 4] = [
    ("java", "packages/java/src/test/java/shop/GuidesTest.java"),
    ("go", "packages/go/shop/guides_test.go"),
    ("python", "packages/python/tests/test_guides.py"),
    ("js", "packages/javascript/tests/guides.test.js"),
];

/// The guides, each with the heading of the section to check if that is not the whole page.
const GUIDES: [(&str, Option<&str>); 7] = [
    ("records", None),
    ("waits", None),
    ("common-faults", None),
    ("schema-registry", None),
    ("troubleshooting", None),
    ("shared-cluster", None),
    // `recipes` checks the types of the other sections.
    ("faults", Some("Match a generated id")),
];

fn unindented(code: &str) -> String {
    Vec::from_iter(code.lines().map(str::trim)).join("\n")
}

#[test]
fn every_example_is_in_the_tests_of_its_package() {
    for (guide, heading) in GUIDES {
        let path = format!("docs/guides/{guide}.md");
        let text = page::read(&path).unwrap();
        let section = match heading {
            Some(heading) => text.split("\n## ").find(|section| section.starts_with(heading)).unwrap(),
            None => &text,
        };
        let blocks = page::blocks(section).unwrap();
        for (language, file) in TEST_FILES {
            let tested = unindented(&page::read(file).unwrap());
            for block in blocks.iter().filter(|block| block.language == language && block.file().is_none()) {
                let is_tested = tested.contains(&unindented(&block.code));
                assert!(is_tested, "add this code of {path} to {file}:\n{}", block.code);
            }
        }
    }
}
