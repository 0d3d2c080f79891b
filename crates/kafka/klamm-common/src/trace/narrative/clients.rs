//! Describes the events of simulated clients.

use super::super::ClientTraceEvent;
use super::phrases::{count, ordinal};

pub(super) fn clause(event: &ClientTraceEvent) -> String {
    match event {
        ClientTraceEvent::ClientSent { client, partition, to, records, attempt } => {
            let again = if *attempt > 1 { format!(", for the {}", nth(*attempt)) } else { String::new() };
            format!(
                "client {client} sent {} for {partition} to broker {to}{again}",
                count(*records, "record")
            )
        }
        ClientTraceEvent::ClientAcked { client, partition, offset, records } => {
            let at = if *offset < 0 { String::new() } else { format!(" at offset {offset}") };
            format!(
                "client {client}'s {} for {partition} {} acknowledged{at}",
                count(*records, "record"),
                if *records == 1 { "was" } else { "were" }
            )
        }
        ClientTraceEvent::ClientFailed { client, what, error } => {
            format!("client {client} failed ({what}): {error}")
        }
        ClientTraceEvent::ClientConsumed { client, partition, offset, .. } => {
            format!("client {client} consumed offset {offset} of {partition}")
        }
    }
}

/// Formats an attempt number, such as `2nd time` or `11th time`.
fn nth(number: u32) -> String {
    format!("{} time", ordinal(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempt_numbers_are_formatted_as_ordinals() {
        let times = [1, 2, 3, 4, 11, 12, 13, 21, 112].map(nth).join(" ").replace(" time", "");
        assert_eq!(times, "1st 2nd 3rd 4th 11th 12th 13th 21st 112th");
    }
}
