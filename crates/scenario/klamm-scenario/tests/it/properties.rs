//! Property tests with arbitrary source text and scenarios.

use std::time::Duration;

use klamm_scenario::syntax::grammar::keywords;
use klamm_scenario::{Line, Scenario, Value, check, parse};
use proptest::prelude::*;

fn value() -> impl Strategy<Value = Value> {
    prop_oneof![
        any::<String>().prop_map(Value::Text),
        "[a-z0-9-]{1,8}".prop_map(Value::Text),
        any::<i64>().prop_map(Value::Int),
        (0_u64..1 << 40).prop_map(|nanos| Value::Time(Duration::from_nanos(nanos))),
        any::<bool>().prop_map(Value::Flag),
        (-1e6_f64..1e6).prop_map(Value::Real),
    ]
}

/// Generates a note with arbitrary text.
fn note() -> impl Strategy<Value = Line> {
    proptest::collection::vec(any::<String>(), 0..3)
        .prop_map(|prose| prose.into_iter().fold(Line::new("note"), |line, text| line.arg(text)))
}

/// Generates source text that resembles a scenario.
fn scenario_like() -> impl Strategy<Value = String> {
    let keyword = proptest::sample::select(keywords().map(|keyword| keyword.name).collect::<Vec<_>>());
    let line = (
        keyword,
        proptest::collection::vec(value(), 0..4),
        proptest::collection::vec(("[a-z-]{1,9}", value()), 0..3),
    );
    let line = line.prop_map(|(keyword, args, props)| {
        let line = args.into_iter().fold(Line::new(keyword), Line::arg);
        props.into_iter().fold(line, |line, (name, value)| line.prop(name, value)).head()
    });
    proptest::collection::vec(
        prop_oneof![4 => line, 1 => Just("{".to_owned()), 1 => Just("}".to_owned()), 1 => "[ -~]{0,12}"],
        0..12,
    )
    .prop_map(|lines| lines.join("\n"))
}

proptest! {
    #[test]
    fn arbitrary_text_does_not_panic(text in any::<String>()) {
        let _ = check("any", &text).map_err(|diagnostics| diagnostics.render(false));
    }

    #[test]
    fn arbitrary_lines_do_not_panic(text in scenario_like()) {
        let text = format!("scenario \"A\"\n{text}");
        let _ = check("any", &text).map_err(|diagnostics| diagnostics.render(false));
    }

    #[test]
    fn repeated_text_has_a_bounded_number_of_errors(unit in "[a1s #\"=;(){}/*\\\\\n-]{1,6}") {
        let errors = check("any", &unit.repeat(2_000)).unwrap_err();
        prop_assert!(errors.iter().len() <= 101 && !errors.render(false).is_empty());
    }

    #[test]
    fn serialized_scenario_round_trips(notes in proptest::collection::vec(note(), 0..6), time in value()) {
        let mut lines = notes;
        if let Value::Time(time) = time {
            lines.push(Line::new("at").arg(time).child(Line::new("crash").arg(1)));
        }
        let scenario = Scenario { lines };
        let text = scenario.to_kdl();
        match parse("written", &text) {
            Ok(read) => prop_assert_eq!(read, scenario, "{}", text),
            Err(diagnostics) => prop_assert!(false, "{}\n{}", text, diagnostics.render(false)),
        }
    }
}

/// Returns the number of errors in a scenario with these lines, and the first and last message.
fn errors_of(lines: &str) -> (usize, String, String) {
    let errors = check("large", &format!("scenario \"A\"\ntopic t\nproducer p\n{lines}")).unwrap_err();
    assert!(errors.render(false).len() < 200_000, "{lines:.40}");
    let messages: Vec<_> = errors.iter().map(|error| error.message.clone()).collect();
    (messages.len(), messages[0].clone(), messages[messages.len() - 1].clone())
}

#[test]
fn invalid_structure_is_one_error() {
    for (unit, message) in [
        ("}", "unmatched `}`"),
        ("a {", "blocks are nested too deeply"),
        ("a /-{", "blocks are nested too deeply"),
        ("/*", "unclosed comment"),
        ("(", "expected a type name after `(`, found `(`"),
        ("{", "expected a name at the start of the line, found `{`"),
        ("/- ", "expected a name at the start of the line, found `/-`"),
        ("#", "`#` does not start a comment"),
    ] {
        let (count, first, _) = errors_of(&unit.repeat(200_000));
        assert_eq!((count, first.as_str()), (1, message), "{unit}");
    }
}

#[test]
fn only_the_first_errors_are_reported() {
    for (lines, message) in [
        ("crash ]\n".repeat(4_000), "invalid value"),
        ("crahs 1\n".repeat(4_000), "unknown step `crahs`"),
        ("crash 7\n".repeat(4_000), "node 7"),
        ("await p r0..r99999".to_owned(), "`p` has not sent a record named `r0`"),
    ] {
        let (count, first, last) = errors_of(&lines);
        assert!(first.contains(message), "{first}");
        assert_eq!(
            (count, last.as_str()),
            (101, "too many errors: only the first 100 are shown"),
            "{lines:.20}"
        );
    }
}

#[test]
fn long_names_are_shortened_in_messages() {
    let (count, message, _) = errors_of(&"x".repeat(1_000_000));
    assert_eq!((count, message), (1, format!("unknown step `{}…{}`", "x".repeat(486), "x".repeat(499))));
}

#[test]
fn scenario_that_would_exhaust_memory_is_rejected() {
    let long = "x".repeat(100_000);
    let variants: String = (0..50_000).map(|number| format!(" v{number}")).collect();
    for lines in [
        format!("send p {long}0..{long}99999"),
        format!("send p count=100000 prefix={long}"),
        format!("topic {long} partitions=10000"),
        format!("expect {{ log {} r0..r9999; }}", "1 ".repeat(10_000)),
        format!("variants {variants}"),
    ] {
        let (count, message, _) = errors_of(&lines);
        assert_eq!(
            (count, message.as_str()),
            (1, "the scenario expands to more than 256 MiB"),
            "{lines:.20}"
        );
    }
}

#[test]
fn long_comment_is_valid() {
    check("comment", &format!("scenario \"A\" /*{}*/", "* / ".repeat(100_000))).unwrap();
}
