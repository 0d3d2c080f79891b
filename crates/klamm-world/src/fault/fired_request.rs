//! The released parser for the text of a `FaultFired` event. klamm itself uses `FaultedRequest`.

use klamm_common::ConnectionId;

use super::request_text::NO_RESPONSE;

/// The request of an external client at which a fault fired.
#[derive(Debug, PartialEq, Eq)]
pub struct FiredRequest<'a> {
    /// The name of the request's API.
    pub api: &'a str,
    pub connection: ConnectionId,
    /// What the fault did, such as `dropped the request`.
    pub effect: String,
}

impl<'a> FiredRequest<'a> {
    /// Returns `true` if the text of a `FaultFired` event names a request of the simulated client
    /// that has this connection.
    pub fn is_simulated(text: &str, api: &str, connection: ConnectionId) -> bool {
        let Some(client) = klamm_sim_client::owner(connection) else { return false };
        let rest = text.split_once(&format!("the {api} request from client {}", client.0));
        rest.is_some_and(|(_, rest)| !rest.starts_with(|character: char| character.is_ascii_digit()))
    }

    /// Parses the text of a `FaultFired` event, which has no fields for the request.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (before, after) = text.split_once(" request on connection ")?;
        let (before, api) = before.rsplit_once(' ')?;
        let (number, after) = after.split_at(after.bytes().take_while(u8::is_ascii_digit).count());
        let after = after.trim_end_matches(NO_RESPONSE);
        Some(Self {
            api,
            connection: ConnectionId(number.parse().ok()?),
            effect: format!("{before} request{after}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::RequestAction;

    #[test]
    fn fired_request_is_parsed_from_its_description() {
        let text = RequestAction::Truncate { bytes: 4 }.describe_fired("the Fetch request on connection 17");
        let effect = "truncated the response to the request to 4 bytes".to_owned();
        assert_eq!(
            FiredRequest::parse(&text),
            Some(FiredRequest { api: "Fetch", connection: ConnectionId(17), effect })
        );
    }
}
