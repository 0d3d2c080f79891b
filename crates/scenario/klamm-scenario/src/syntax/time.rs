//! Duration literals such as `30s`, which KDL does not have.

use std::time::Duration;

/// The units, with their lengths in nanoseconds.
const UNITS: &[(&str, u64)] = &[
    ("ns", 1),
    ("us", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
    ("d", 86_400_000_000_000),
];

/// The latest time that a step can advance to. The clock ends about 500 days later.
pub(crate) const MAX_ELAPSED: Duration = Duration::from_secs(213_000 * 86_400);

/// Parses a duration such as `30s`, `1.5s` or `250ms`.
pub fn parse(text: &str) -> Option<Duration> {
    let digits = text.find(|c: char| c != '.' && !c.is_ascii_digit())?;
    let (number, unit) = text.split_at(digits);
    let (_, nanos) = UNITS.iter().find(|(name, _)| *name == unit)?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.is_empty() || fraction.len() > 9 || (number.contains('.') && fraction.is_empty()) {
        return None;
    }
    let whole = whole.parse::<u64>().ok()?.checked_mul(*nanos)?;
    let fraction = if fraction.is_empty() {
        0
    } else {
        let parts = fraction.parse::<u128>().ok()? * u128::from(*nanos);
        u64::try_from(parts / 10_u128.pow(u32::try_from(fraction.len()).ok()?)).ok()?
    };
    Some(Duration::from_nanos(whole.checked_add(fraction)?))
}

/// Formats a duration in the largest unit that gives a whole number.
pub(crate) fn show(time: Duration) -> String {
    let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
    let (name, unit) = UNITS.iter().rev().find(|(_, unit)| nanos % unit == 0).unwrap_or(&UNITS[0]);
    if nanos == 0 {
        return "0s".to_owned();
    }
    format!("{}{name}", nanos / unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_parsed_and_formatted() {
        for (text, nanos) in [
            ("30s", 30_000_000_000),
            ("250ms", 250_000_000),
            ("1.5s", 1_500_000_000),
            ("2us", 2_000),
            ("1h", 3_600_000_000_000),
        ] {
            assert_eq!(parse(text), Some(Duration::from_nanos(nanos)), "{text}");
        }
        for text in ["30", "s", "3 s", "-1s", "1.s", ".5s", "3x", "99999999999999999999s"] {
            assert_eq!(parse(text), None, "{text}");
        }
        assert_eq!(show(Duration::from_millis(1500)), "1500ms");
        assert_eq!(show(Duration::from_secs(120)), "2m");
        assert_eq!(show(Duration::ZERO), "0s");
    }
}
