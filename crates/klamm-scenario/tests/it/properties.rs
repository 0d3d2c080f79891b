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

#[test]
fn deeply_nested_blocks_are_rejected() {
    for text in ["a {".repeat(100_000), "/*".repeat(100_000), "(".repeat(100_000), "{".repeat(1 << 19)] {
        assert!(check("deep", &text).is_err());
    }
}
