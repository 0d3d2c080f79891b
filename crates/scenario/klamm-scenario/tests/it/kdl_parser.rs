//! Compares the parser with the `kdl` crate's, and checks inputs that overflow that crate's stack.

use kdl::KdlDocument;
use klamm_scenario::kdl_parser::{MAX_DEPTH, MAX_ERRORS, parse, parse_extended};
use proptest::prelude::*;

/// Fragments that cover every part of KDL's grammar, valid and invalid.
const FRAGMENTS: &[&str] = &[
    "a",
    "b-1",
    "ä",
    "-",
    "1",
    "-2.5e3",
    "0x1f",
    "#true",
    "#null",
    "true",
    "#",
    "\"s\"",
    "\"/*\"",
    "\"",
    "\"\\\"\\n\"",
    "\"a\\ \n b\"",
    "#\"r\\\"#",
    "#\"\"\"r\"#",
    "\"\"\"\n m\n \"\"\"",
    "#\"\"\"\n\"\"\"\n\"\"\"#",
    " ",
    " ",
    " ",
    " ",
    "\t",
    "\u{a0}",
    "\n",
    "\n",
    "\r\n",
    "\u{2028}",
    ";",
    "=",
    " k=v",
    " n",
    " {",
    "{",
    "}",
    " { c }",
    "(",
    ")",
    "(t)",
    "/-",
    " /-",
    "/",
    "*",
    "/*",
    "*/",
    "/* /* */ */",
    "//",
    "\\",
    "\\\n",
    "[",
    "\u{feff}",
];

/// Describes a document's content, without its formatting.
fn content(document: &KdlDocument) -> String {
    let node = |node: &kdl::KdlNode| {
        let entries = node.entries().iter().map(|entry| {
            (entry.name().map(|name| name.value()), entry.ty().map(|ty| ty.value()), entry.value())
        });
        let (name, ty) = (node.name().value(), node.ty().map(|ty| ty.value()));
        format!("{:?}", (name, ty, entries.collect::<Vec<_>>(), node.children().map(content)))
    };
    document.nodes().iter().map(node).collect()
}

fn fragments(max: usize) -> impl Strategy<Value = String> {
    proptest::collection::vec(proptest::sample::select(FRAGMENTS), 0..max).prop_map(|parts| parts.concat())
}

/// Returns the number of errors. The small stack proves that the recursion depth is bounded.
fn count_errors(text: String) -> usize {
    let parse = move || parse_extended(&text, |_| false).err().map_or(0, |errors| errors.len());
    let thread = std::thread::Builder::new().stack_size(512 << 10).spawn(parse);
    thread.expect("the thread starts").join().expect("the parser does not panic")
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    #[test]
    fn accepts_every_document_that_kdl_accepts(start in "(a |a\n|)", rest in fragments(8)) {
        let text = start + &rest;
        let parsed = parse(&text);
        // `kdl` accepts some malformed text after a slashdash, such as `a /-/-b c`.
        if let Ok(expected) = KdlDocument::parse_v2(&text) && (parsed.is_ok() || !text.contains("/-")) {
            prop_assert_eq!(parsed.as_ref().map(content), Ok(content(&expected)), "{:?}", text);
        } else if let Err(error) = parsed {
            prop_assert!(text.get(error.span).is_some_and(|found| !found.is_empty()), "{:?}", text);
        }
    }
}

proptest! {
    #[test]
    fn repetition_does_not_overflow_the_stack(start in fragments(3), unit in fragments(4), end in fragments(3)) {
        let errors = count_errors(start + &unit.repeat(1_000) + &end);
        prop_assert!(errors <= MAX_ERRORS + 1);
    }
}

#[test]
fn slashdashes_comment_out_nodes_entries_and_blocks() {
    let parsed = |text| content(&parse(text).expect(text));
    assert_eq!(parsed("/-x 1 { y }\n/-\nx\na /-1 /-k=2 3 /-{ x } { b; /-x } /-{ x }"), parsed("a 3 { b }"));
}

#[test]
fn invalid_documents_are_rejected_at_the_cause() {
    for (text, found, message) in [
        ("a\n}", "}", "unmatched `}`"),
        ("a {\nb", "{", "unclosed block"),
        ("a /* /* */", "/*", "unclosed comment"),
        ("a \"b\nc\"", "\"", "unclosed string"),
        ("a \"\\q\" b", "\"\\q\"", "invalid string"),
        ("a \"\"\" \nb\n\"\"\"", " ", "space after the opening \"\"\""),
        ("a b/c", "b/c", "invalid value"),
        ("a b=\nc", "=", "expected a value after `=`, found the end of the line"),
        ("a {} b", "b", "expected a new line after the block, found a value"),
        ("a /-/-b", "/-", "expected a value, found `/-`"),
        ("a \\ b", "\\", "unexpected `\\`"),
        ("1 a", "1", "a name must be a string"),
        ("a # b {", "# b {", "`#` does not start a comment"),
    ] {
        let error = parse(text).expect_err(text);
        assert_eq!((&text[error.span], &*error.message), (found, message), "{text}");
    }
}

#[test]
fn large_documents_are_parsed_without_recursion_or_backtracking() {
    let many = |unit: &str| unit.repeat(20_000);
    let nested = |open: &str, depth| open.repeat(depth) + &"}".repeat(depth);
    for (text, errors) in [
        (many("}"), 1),
        (many("a {"), 1),
        (many("a ]\n"), MAX_ERRORS + 1),
        (many("/- "), 1),
        (format!("a {}", many("/- ")), 1),
        (format!("/*{}*/", many("* ")), 0),
        (many("/*") + &many("*/"), 0),
        (format!("a \"\\q /*{}\"", many("*")), 1),
        (format!("a \"/*{}\"", many("*")), 0),
        (format!("// \r{}", many("a {")), 1),
        (nested("a /-{ ", MAX_DEPTH), 0),
        (nested("/-a { ", MAX_DEPTH), 0),
        (nested("a { ", MAX_DEPTH + 1), 1),
    ] {
        assert_eq!(count_errors(text.clone()), errors, "{text:.20}");
    }
}
