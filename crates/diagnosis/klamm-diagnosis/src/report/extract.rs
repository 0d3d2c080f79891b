//! Reads the recording from an HTML report.

use std::io::Read as _;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::read::GzDecoder;
use klamm_common::EventId;
use serde::Deserialize;

use crate::report::page::{START_TAG, part_tag};

/// The fields of a page's start data that locate its recording.
#[derive(Default, Deserialize)]
struct Start {
    engine: String,
    /// The recording, in the reports of releases before 0.2.0.
    recording: Option<String>,
    #[serde(default)]
    since: u64,
}

/// The recording in a report.
#[derive(Debug)]
pub struct EmbeddedRecording {
    pub bytes: Vec<u8>,
    /// The last trace event of the earlier tests on the same cluster.
    pub since: EventId,
}

/// Returns the recording in the HTML report of any release.
///
/// # Errors
///
/// Returns the reason if the page has no recording, or one that is damaged or has more than
/// `max_bytes`.
pub fn extract_recording(html: &str, max_bytes: u64) -> Result<EmbeddedRecording, String> {
    let damaged = |cause: &str| format!("the report is damaged ({cause}); download or write it again");
    let start = element(html, START_TAG).and_then(|json| serde_json::from_str::<Start>(json).ok());
    let start = start.unwrap_or_default();
    let Some(encoded) = start.recording.as_deref().or_else(|| element(html, &part_tag("recording"))) else {
        return Err(match start.engine.as_str() {
            "recorded" => damaged("it ends before its recording does"),
            "exploration" => {
                "this is the overview of an exploration; use the report of one failure".to_owned()
            }
            _ => "this is not a klamm recording, or a complete report that contains one; the reports of \
                  scenarios, traces and runs with more than 32 MiB of requests have none"
                .to_owned(),
        });
    };
    let gzip = BASE64_STANDARD.decode(encoded).map_err(|error| damaged(&error.to_string()))?;
    let mut recording = Vec::new();
    let read = GzDecoder::new(&gzip[..]).take(max_bytes + 1).read_to_end(&mut recording);
    if read.map_err(|error| damaged(&error.to_string()))? as u64 > max_bytes {
        return Err(damaged(&format!("its recording has more than {} MiB", max_bytes >> 20)));
    }
    Ok(EmbeddedRecording { bytes: recording, since: EventId(start.since) })
}

/// Returns the text of the script element that starts with `tag`.
fn element<'a>(html: &'a str, tag: &str) -> Option<&'a str> {
    Some(html.split_once(tag)?.1.split_once("</script>")?.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::page::part_element;

    fn report() -> String {
        format!(
            r#"{START_TAG}{{"engine":"recorded","since":7}}</script>{}"#,
            part_element("recording", b"abc")
        )
    }

    #[test]
    fn recording_is_read_from_current_and_early_reports() {
        let report = report();
        let encoded = element(&report, &part_tag("recording")).unwrap();
        let early = format!(r#"{START_TAG}{{"engine":"recorded","recording":"{encoded}"}}</script>"#);
        assert_eq!(extract_recording(&report, 3).unwrap().bytes, b"abc");
        assert_eq!(extract_recording(&report, 3).unwrap().since, EventId(7));
        assert_eq!(extract_recording(&early, 3).unwrap().bytes, b"abc");
    }

    #[test]
    fn oversized_truncated_and_corrupt_reports_are_rejected() {
        let report = report();
        assert!(extract_recording(&report, 2).unwrap_err().contains("more than"));
        assert!(extract_recording(&report[..report.len() - 15], 3).unwrap_err().contains("it ends before"));
        assert!(extract_recording(&report.replace("H4s", "AAA"), 3).unwrap_err().contains("damaged"));
        assert!(extract_recording("<html>", 3).unwrap_err().contains("not a klamm recording"));
    }
}
