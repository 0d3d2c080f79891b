//! The duration syntax of all command-line options.

use std::time::Duration;

use klamm_scenario::syntax;

/// Parses a duration in the syntax of scenario files and the HTTP API, such as `500us` or `1.5s`.
/// Also accepts a bare number, which is in seconds.
pub(crate) fn parse(text: &str) -> Result<Duration, String> {
    let unit = if text.ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" };
    syntax::time(&format!("{text}{unit}")).ok_or_else(|| {
        "expected a duration such as 500ms or 1.5s (units: ns, us, ms, s, m, h, d; default: s)".to_owned()
    })
}

/// Like [`parse`], but rejects more than 24 hours. For timeouts and intervals in real time.
pub(crate) fn parse_up_to_a_day(text: &str) -> Result<Duration, String> {
    const MAX_DURATION: Duration = Duration::from_secs(24 * 60 * 60);
    let duration = parse(text)?;
    if duration > MAX_DURATION { Err("must be at most 24h".to_owned()) } else { Ok(duration) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_every_unit_and_bare_seconds() {
        for (text, micros) in [
            ("2000ns", 2),
            ("500us", 500),
            ("200ms", 200_000),
            ("1.5s", 1_500_000),
            ("2m", 120_000_000),
            ("1h", 3_600_000_000),
            ("2d", 172_800_000_000),
            ("0", 0),
            ("5", 5_000_000),
            ("0.25", 250_000),
        ] {
            assert_eq!(parse(text), Ok(Duration::from_micros(micros)), "{text}");
        }
    }

    #[test]
    fn rejects_invalid_durations() {
        for text in ["", "s", "5u", "1w", "5 s", "-1s", "inf", "1e400"] {
            assert!(parse(text).unwrap_err().starts_with("expected a duration such as "), "{text}");
        }
    }

    #[test]
    fn timeouts_are_limited_to_a_day() {
        assert_eq!(parse_up_to_a_day("86400"), parse("1d"));
        assert_eq!(parse_up_to_a_day("86401").unwrap_err(), "must be at most 24h");
    }
}
