//! Replaces the names that scenario files of earlier releases use. No other code knows them.

use crate::line::{Line, Value};

/// The renamed keywords, as `(old name, name)`.
const KEYWORDS: [(&str, &str); 6] = [
    ("end", "kill-consumer"),
    ("era", "legacy-behavior"),
    ("jump", "clock-jump"),
    ("keeps", "survives"),
    ("profile", "for-versions"),
    ("reset", "reset-connections"),
];

/// The renamed properties, as `(keyword, old name, name)`.
const PROPERTIES: [(&str, &str, &str); 5] = [
    ("power-loss", "keeps", "survives"),
    ("fault", "answer", "error"),
    ("fault", "delay-answer", "delay-response"),
    ("fault", "truncate", "truncate-response"),
    ("fault", "corrupt", "corrupt-response"),
];

/// The renamed values, as `(property, old value, value)`.
const VALUES: [(&str, &str, &str); 3] = [
    ("do", "drop-answer", "drop-response"),
    ("do", "hold-answer", "hold-response"),
    ("messages", "answers", "responses"),
];

pub(super) fn upgrade(lines: &mut [Line]) {
    for line in lines {
        if let Some((_, keyword)) = KEYWORDS.iter().find(|(old, _)| line.keyword == *old) {
            line.keyword = (*keyword).to_owned();
        }
        for (keyword, old, current) in PROPERTIES {
            // A line with both names keeps the old one, which validation then rejects.
            if line.keyword == keyword
                && line.props.iter().all(|(name, _)| name != current)
                && let Some((name, _)) = line.props.iter_mut().find(|(name, _)| name == old)
            {
                current.clone_into(name);
            }
        }
        for (name, given) in &mut line.props {
            for (property, old, current) in VALUES {
                if name == property && given.value == Value::from(old) {
                    given.value = current.into();
                }
            }
        }
        upgrade(&mut line.block);
    }
}

#[cfg(test)]
mod tests {
    use crate::syntax::parse;

    #[test]
    fn old_names_parse_as_the_current_ones() {
        let parsed = |text| parse("test", text).unwrap().to_kdl();
        for (old, current) in [
            ("jump 2 by=\"1s\"", "clock-jump 2 by=1s"),
            ("power-loss 2 keeps=nothing", "power-loss 2 survives=nothing"),
            ("power-loss 2 { keeps t-0 below=1 }", "power-loss 2 { survives t-0 below=1 }"),
            ("fault Produce delay-answer=\"1s\"", "fault Produce delay-response=1s"),
            ("fault Produce do=drop-answer", "fault Produce do=drop-response"),
            ("cut 1 2 messages=answers", "cut 1 2 messages=responses"),
        ] {
            assert_eq!(parsed(old), parsed(current));
        }
    }

    #[test]
    fn property_with_both_names_is_rejected() {
        assert!(parse("test", "fault Produce truncate=1 truncate-response=2").is_err());
    }
}
