//! Histories as client programs write them: a JSON object a line.
//!
//! ```text
//! {"client":"p1","event":"produce","acks":"all","idempotent":true}
//! {"client":"c1","event":"consume","isolation":"read_committed"}
//! {"client":"p1","event":"send","value":17,"to":"orders-0","transaction":"p1/3"}
//! {"client":"p1","event":"sent","value":17,"outcome":"ok","offset":5}   or "failed", or "unknown"
//! {"client":"p1","event":"bump"}
//! {"client":"p1","event":"commit","transaction":"p1/3"}   or "abort": before the request
//! {"client":"p1","event":"ended","transaction":"p1/3","outcome":"committed"}   or "aborted" …
//! {"client":"c1","event":"move","to":["orders-0","orders-1"]}
//! {"client":"c1","event":"poll","records":{"orders-0":[[5,17],[6,18]]}}
//! {"client":"c9","event":"read-all","ends":{"orders-0":7}}
//! ```

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail, ensure};
use klamm_consistency::{End, Event, History, Outcome, Record};
use serde_json::Value;

/// Parses the output of client programs.
///
/// # Errors
///
/// Fails if a line is malformed. The error includes the line.
pub fn parse(text: &str) -> Result<History> {
    let event = |(n, line): (usize, &str)| event(line).with_context(|| format!("line {}: {line}", n + 1));
    let events = text.lines().enumerate().map(event).collect::<Result<_>>()?;
    Ok(History { events })
}

fn event(line: &str) -> Result<Event> {
    let line: Value = serde_json::from_str(line)?;
    let client = text(&line, "client")?;
    Ok(match text(&line, "event")?.as_str() {
        "produce" => {
            let idempotent = line["idempotent"].as_bool().context("`idempotent` must be true or false")?;
            Event::Producer { client, acks_all: text(&line, "acks")? == "all", idempotent }
        }
        "consume" => {
            Event::Consumer { client, read_committed: text(&line, "isolation")? == "read_committed" }
        }
        "send" => {
            let transaction = line["transaction"].as_str().map(str::to_owned);
            Event::Send { client, value: number(&line["value"])?, to: text(&line, "to")?, transaction }
        }
        "sent" => {
            let outcome = match text(&line, "outcome")?.as_str() {
                "ok" => Outcome::Acked { offset: line["offset"].as_i64().filter(|offset| *offset >= 0) },
                "failed" => Outcome::Failed,
                "unknown" => Outcome::Unknown,
                other => bail!("invalid send outcome {other}: expected ok, failed or unknown"),
            };
            Event::Sent { value: number(&line["value"])?, outcome }
        }
        "bump" => Event::Bumped { client },
        event @ ("commit" | "abort") => {
            Event::EndRequested { transaction: text(&line, "transaction")?, commit: event == "commit" }
        }
        "ended" => {
            let end = match text(&line, "outcome")?.as_str() {
                "committed" => End::Committed,
                "aborted" => End::Aborted,
                "unknown" => End::Unknown,
                other => bail!("invalid transaction outcome {other}: expected committed, aborted or unknown"),
            };
            Event::Ended { transaction: text(&line, "transaction")?, end }
        }
        "move" => {
            let partitions = line["to"].as_array().context("`to` must be a list of partitions")?;
            let name =
                |it: &Value| it.as_str().map(str::to_owned).context("a partition name must be a string");
            Event::PositionReset { client, partitions: partitions.iter().map(name).collect::<Result<_>>()? }
        }
        "poll" => Event::Polled { client, records: each(&line, "records", records)? },
        "read-all" => Event::ReadAll {
            client,
            ends: each(&line, "ends", |it| it.as_i64().context("an end offset must be an integer"))?,
        },
        other => bail!("unknown event `{other}`"),
    })
}

fn text(line: &Value, key: &str) -> Result<String> {
    line[key].as_str().map(str::to_owned).with_context(|| format!("`{key}` must be a string"))
}

fn number(value: &Value) -> Result<u64> {
    value.as_u64().context("a value must be a non-negative integer")
}

fn each<T>(line: &Value, key: &str, read: impl Fn(&Value) -> Result<T>) -> Result<BTreeMap<String, T>> {
    let entries =
        line[key].as_object().with_context(|| format!("`{key}` must be an object keyed by partition"))?;
    entries.iter().map(|(partition, value)| Ok((partition.clone(), read(value)?))).collect()
}

fn records(list: &Value) -> Result<Vec<Record>> {
    let record = |pair: &Value| {
        ensure!(pair.as_array().is_some_and(|pair| pair.len() == 2), "a record must be [offset, value]");
        let offset = pair[0].as_i64().context("an offset must be an integer")?;
        Ok(Record { offset, value: number(&pair[1])? })
    };
    list.as_array().context("records must be a list")?.iter().map(record).collect()
}

#[cfg(test)]
mod tests {
    use klamm_consistency::{check, count};

    use super::*;

    #[test]
    fn parses_history_from_json_lines() {
        let text = r#"{"client":"p","event":"produce","acks":"all","idempotent":true}
{"client":"c","event":"consume","isolation":"read_committed"}
{"client":"p","event":"send","value":1,"to":"orders-0","transaction":"t"}
{"client":"p","event":"sent","value":1,"outcome":"ok","offset":0}
{"client":"p","event":"send","value":2,"to":"orders-1","transaction":"t"}
{"client":"p","event":"sent","value":2,"outcome":"ok","offset":0}
{"client":"p","event":"commit","transaction":"t"}
{"client":"p","event":"ended","transaction":"t","outcome":"committed"}
{"client":"c","event":"poll","records":{"orders-0":[[0,1]]}}
{"client":"c","event":"move","to":["orders-0"]}
{"client":"c","event":"read-all","ends":{"orders-0":2,"orders-1":2}}
"#;
        let (first, second) = (|| "orders-0".to_owned(), || "orders-1".to_owned());
        let send = |value, to| Event::Send { client: "p".into(), value, to, transaction: Some("t".into()) };
        let acked = |value| Event::Sent { value, outcome: Outcome::Acked { offset: Some(0) } };
        let events = [
            Event::Producer { client: "p".into(), acks_all: true, idempotent: true },
            Event::Consumer { client: "c".into(), read_committed: true },
            send(1, first()),
            acked(1),
            send(2, second()),
            acked(2),
            Event::EndRequested { transaction: "t".into(), commit: true },
            Event::Ended { transaction: "t".into(), end: End::Committed },
            Event::Polled {
                client: "c".into(),
                records: [(first(), vec![Record { offset: 0, value: 1 }])].into(),
            },
            Event::PositionReset { client: "c".into(), partitions: vec![first()] },
            Event::ReadAll { client: "c".into(), ends: [(first(), 2), (second(), 2)].into() },
        ];
        let history = parse(text).unwrap();
        assert_eq!(history.events, events);
        let counts = count(&history);
        assert_eq!((counts.sent, counts.acked, counts.polled, counts.committed), (2, 2, 1, 1));
        let torn = check(&history);
        assert_eq!(torn[0].to_string(), "torn transaction: of t, [1] can be seen and [2] cannot");
    }

    #[test]
    fn parse_error_includes_line_number() {
        for invalid in [
            r#"{"client":"p","event":"guess"}"#,
            r#"{"event":"poll"}"#,
            "{",
            r#"{"client":"p","event":"send","value":-1,"to":"o"}"#,
        ] {
            let error = parse(invalid).unwrap_err();
            assert!(error.to_string().starts_with("line 1: "), "{error}");
        }
    }
}
