//! A client connection. Requests are forwarded one at a time, as a broker handles them, and each is
//! matched against the faults.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_access::AsyncStream;
use klamm_node::{ConnectionId, NodeId};
use klamm_wire::api::{decode_request, decode_response, encode_response};
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{FetchRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, addresses, throttle};
use klamm_world::Damage;
use klamm_world::fault::{Asked, FaultId, Messages, RequestAction};
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::time::sleep;

use crate::doors::Role;
use crate::faults::Way;
use crate::frames::{Broken, Header, Reader, send};
use crate::proxy::Shared;
use crate::{upstream, versions};

/// The reason that a connection ended.
#[derive(Debug)]
enum End {
    /// A peer or a fault closed it.
    Closed,
    /// An unrecoverable protocol error.
    Wrong(String),
}

impl From<Broken> for End {
    fn from(error: Broken) -> Self {
        match error {
            Broken::Frame(error) => Self::Wrong(error.to_string()),
            Broken::Socket(_) => Self::Closed,
        }
    }
}

impl From<std::io::Error> for End {
    fn from(_: std::io::Error) -> Self {
        Self::Closed
    }
}

/// Proxies a client that connected to a node's listener, until either side disconnects.
pub(crate) async fn run(shared: Arc<Shared>, place: (Role, NodeId), client: TcpStream, peer: SocketAddr) {
    let Some(target) = shared.doors.target(place) else { return };
    let broker = match upstream::connect(&target, &shared.access).await {
        Ok(broker) => broker,
        Err(error) => return shared.doors.missed(place, Some(&error)),
    };
    shared.doors.missed(place, None);
    // A failure to set `TCP_NODELAY` only costs latency.
    let _ = client.set_nodelay(true);
    let (id, reset) = shared.doors.enter(place.1);
    let (client, to_client) = client.into_split();
    let mut connection = Connection {
        shared: shared.clone(),
        role: place.0,
        node: place.1,
        id,
        target,
        client: Reader::new(client),
        to_client,
        broker: Reader::new(broker),
        tokens: 0,
    };
    let end = tokio::select! {
        end = connection.follow() => end,
        () = reset.notified() => {
            for socket in [connection.to_client.as_ref(), connection.broker.stream.socket()] {
                // Send a TCP reset to both ends, discarding any data in flight.
                let _ = SockRef::from(socket).set_linger(Some(Duration::ZERO));
            }
            Err(End::Closed)
        }
    };
    shared.doors.leave(id);
    if let Err(End::Wrong(why)) = end {
        tracing::warn!("closed the connection from {peer} to node {}: {why}", place.1);
    }
}

struct Connection {
    shared: Arc<Shared>,
    role: Role,
    node: NodeId,
    id: ConnectionId,
    /// The node's upstream address.
    target: String,
    client: Reader,
    to_client: OwnedWriteHalf,
    broker: Reader<AsyncStream>,
    /// The number of upcoming frames that are raw SASL tokens instead of requests.
    tokens: u8,
}

impl Connection {
    async fn follow(&mut self) -> Result<Infallible, End> {
        loop {
            let request = tokio::select! {
                frame = self.client.frame() => frame?.ok_or(End::Closed)?,
                () = self.broker.gone() => return Err(End::Closed),
            };
            if self.tokens > 0 {
                self.pass_token(request).await?;
                continue;
            }
            let header = Header::read(&request)
                .ok_or_else(|| End::Wrong("the client sent data that is not a Kafka request".to_owned()))?;
            let has_addresses = addresses::has_any(header.number, header.version);
            if has_addresses.is_none() && header.api != Some(ApiKey::ApiVersions) {
                return Err(End::Wrong(format!(
                    "API {} version {} is newer than klamm supports, so the broker addresses in its \
                     response cannot be rewritten; use a version advertised in ApiVersions",
                    header.number, header.version
                )));
            }
            self.travel(Messages::Requests, request.len()).await?;
            self.serve(&header, request, has_addresses == Some(true)).await?;
        }
    }

    /// Forwards a raw SASL token and its response. Request faults do not apply to tokens.
    async fn pass_token(&mut self, token: Bytes) -> Result<(), End> {
        self.tokens -= 1;
        self.travel(Messages::Requests, token.len()).await?;
        send(&mut self.broker.stream, token).await?;
        let answer = self.hear().await?;
        self.answer(answer).await
    }

    /// Reads the next frame from the broker.
    async fn hear(&mut self) -> Result<Bytes, End> {
        tokio::select! {
            frame = self.broker.frame() => frame?.ok_or(End::Closed),
            () = self.client.gone() => Err(End::Closed),
        }
    }

    /// Forwards a request to the broker, and its response to the client.
    async fn serve(&mut self, header: &Header, request: Bytes, has_addresses: bool) -> Result<(), End> {
        let asked = Asked {
            api: header.api,
            client_id: header.client_id.as_ref(),
            connection: Some(self.id),
            from: None,
            to: self.node,
        };
        let is_fetch = header.api == Some(ApiKey::Fetch);
        let looks = self.shared.faults.look_at_topics(&asked);
        let decoded = if is_fetch || looks { decode_request(request.clone()).ok() } else { None };
        let decoded = decoded.map(|decoded| decoded.request);
        let struck = self.strike(&asked, decoded.as_ref(), looks).await;
        match struck {
            Some((_, RequestAction::Error(error))) => return self.refuse(header, request, error).await,
            Some((_, RequestAction::CloseBefore)) => return Err(End::Closed),
            Some((_, RequestAction::Drop)) => return self.fall_silent().await,
            Some((_, RequestAction::Delay(by))) => self.wait(sleep(by)).await?,
            Some((id, RequestAction::Hold)) => self.hold(id).await?,
            _ => {}
        }
        let tokens = bare_tokens(header, &request)?;
        send(&mut self.broker.stream, request).await?;
        if header.is_unanswered {
            return match struck {
                Some((id, RequestAction::CloseAfter)) => {
                    self.shared.faults.fired(id);
                    Err(End::Closed)
                }
                _ => Ok(()),
            };
        }
        let answer = self.hear().await?;
        // The error code follows the correlation id.
        if answer.get(4..6) == Some(&[0, 0]) {
            self.tokens = tokens;
        }
        if let Some(Request::Fetch(fetch)) = &decoded {
            self.remember(header.version, fetch, &answer);
        }
        let answer = if has_addresses {
            self.rewrite(header, answer)?
        } else if header.api == Some(ApiKey::ApiVersions) {
            versions::limited(header.version, answer)
        } else {
            answer
        };
        match struck.filter(|(id, action)| action.is_of_answer() && !self.shared.faults.is_healed(*id)) {
            Some((id, action)) => self.answer_struck(header, answer, id, action).await,
            None => self.answer(answer).await,
        }
    }

    /// Returns the fault that applies to this request, if any.
    async fn strike(
        &self,
        asked: &Asked<'_>,
        request: Option<&Request>,
        looks: bool,
    ) -> Option<(FaultId, RequestAction)> {
        let whole = match request {
            Some(Request::Fetch(fetch)) if looks => {
                Some(Request::Fetch(self.shared.sessions.whole(self.node, fetch)))
            }
            _ => None,
        };
        let request = whole.as_ref().or(request).filter(|_| looks);
        let ids = match request {
            Some(request) => self.shared.topics.of(request, &self.target, &self.shared.access).await,
            None => Default::default(),
        };
        self.shared.faults.strike(asked, |on| match request {
            Some(request) => on.is_about(request, |topic| ids.get(topic).copied()),
            None => !on.names_topics(),
        })
    }

    /// Responds with an error on behalf of the broker.
    async fn refuse(&mut self, header: &Header, request: Bytes, error: ErrorCode) -> Result<(), End> {
        // Without a response to carry the error, close the connection, as Kafka does.
        if header.is_unanswered {
            return Err(End::Closed);
        }
        let decoded = decode_request(request).map_err(|error| End::Wrong(error.to_string()))?;
        let answer = error_response(&decoded.request, header.version, error).ok_or(End::Closed)?;
        let (api, id) = (decoded.header.api_key, decoded.header.correlation_id);
        let frame = encode_response(api, header.version, id, &answer);
        let frame = Bytes::from(frame.map_err(|error| End::Wrong(error.to_string()))?.concat());
        self.answer(frame.slice(4..)).await
    }

    /// Sends a response to the client, subject to network faults.
    async fn answer(&mut self, answer: Bytes) -> Result<(), End> {
        self.travel(Messages::Answers, answer.len()).await?;
        Ok(send(&mut self.to_client, answer).await?)
    }

    async fn answer_struck(
        &mut self,
        header: &Header,
        answer: Bytes,
        id: FaultId,
        action: RequestAction,
    ) -> Result<(), End> {
        let damage = match action {
            RequestAction::Throttle(by) => {
                let Some(answer) = throttled(header, &answer, by) else { return self.answer(answer).await };
                self.shared.faults.fired(id);
                self.answer(answer).await?;
                // Like a broker, mute the channel for the throttle time (KIP-219).
                return self.wait(sleep(by)).await;
            }
            RequestAction::Truncate { bytes } => Damage::Truncate { bytes },
            RequestAction::Corrupt { byte, mask } => {
                Damage::Corrupt { byte, mask: if mask == 0 { 0xff } else { mask } }
            }
            action => {
                self.shared.faults.fired(id);
                match action {
                    RequestAction::DelayAnswer(by) => self.wait(sleep(by)).await?,
                    RequestAction::HoldAnswer => self.hold(id).await?,
                    RequestAction::DropAnswer => return self.fall_silent().await,
                    _ => return Err(End::Closed),
                }
                return self.answer(answer).await;
            }
        };
        self.shared.faults.fired(id);
        let len = u32::try_from(answer.len()).unwrap_or(u32::MAX);
        let mut frame = [&len.to_be_bytes(), &answer[..]].concat();
        let closes = damage.apply(&mut frame);
        self.travel(Messages::Answers, frame.len()).await?;
        tokio::io::AsyncWriteExt::write_all(&mut self.to_client, &frame).await?;
        if closes { Err(End::Closed) } else { Ok(()) }
    }

    /// Rewrites the broker addresses in a response to the proxy's listeners.
    fn rewrite(&self, header: &Header, answer: Bytes) -> Result<Bytes, End> {
        let role = self.role.named(header.number);
        let mut failure = None;
        let rewritten = addresses::rewrite(header.number, header.version, &answer, &mut |address| match self
            .shared
            .doors
            .front(&self.shared, role, address)
        {
            Ok(told) => Some(told),
            Err(error) => {
                failure = Some(error);
                None
            }
        });
        match (rewritten, failure) {
            (_, Some(error)) => {
                Err(End::Wrong(format!("cannot open a listener for a broker in the response: {error}")))
            }
            (Err(error), None) => Err(End::Wrong(format!(
                "the node sent a malformed response to API {}: {error}",
                header.number
            ))),
            (Ok(rewritten), None) => Ok(rewritten.unwrap_or(answer)),
        }
    }

    /// Records the fetch session named in a Fetch response.
    fn remember(&self, version: i16, fetch: &FetchRequest, answer: &[u8]) {
        // The session id follows the correlation id, the tagged fields of a flexible header, the
        // throttle time and the error code.
        let at = if version >= 12 { 11 } else { 10 };
        if version >= 7
            && let Some(session) = answer.get(at..).and_then(<[u8]>::first_chunk)
        {
            self.shared.sessions.answered(self.node, fetch, i32::from_be_bytes(*session));
        }
    }

    /// Applies network faults to a message: delays, holds or drops it.
    async fn travel(&mut self, kind: Messages, bytes: usize) -> Result<(), End> {
        loop {
            match self.shared.faults.passage(self.node, kind, bytes) {
                Way::Open(Duration::ZERO) => return Ok(()),
                Way::Open(later) => return self.wait(sleep(later)).await,
                Way::Held(id) => self.hold(id).await?,
                Way::Lost => self.fall_silent().await?,
            }
        }
    }

    /// Waits until a fault is healed.
    async fn hold(&mut self, id: FaultId) -> Result<(), End> {
        let shared = self.shared.clone();
        self.wait(shared.faults.hold(id)).await
    }

    /// Waits for `until`, or until the client disconnects.
    async fn wait(&mut self, until: impl Future<Output = ()>) -> Result<(), End> {
        tokio::select! {
            () = until => Ok(()),
            () = self.client.gone() => Err(End::Closed),
        }
    }

    /// Discards everything that the client sends, until it disconnects.
    async fn fall_silent(&mut self) -> Result<(), End> {
        self.client.drain().await;
        Err(End::Closed)
    }
}

/// Returns the number of raw SASL tokens that follow a successful request. Only SaslHandshake v0 is
/// followed by any.
fn bare_tokens(header: &Header, request: &Bytes) -> Result<u8, End> {
    if header.api != Some(ApiKey::SaslHandshake) || header.version > 0 {
        return Ok(0);
    }
    match decode_request(request.clone()).map(|decoded| decoded.request) {
        Ok(Request::SaslHandshake(handshake)) => match &*handshake.mechanism {
            "PLAIN" | "OAUTHBEARER" => Ok(1),
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => Ok(2),
            other => Err(End::Wrong(format!(
                "SASL mechanism {other} is not supported with SaslHandshake v0 (clients older than \
                 Kafka 1.0), because the proxy cannot distinguish its tokens from requests"
            ))),
        },
        _ => Err(End::Wrong("malformed SaslHandshake request".to_owned())),
    }
}

/// Returns the response with `throttle_time_ms` set, or `None` if it has no such field.
fn throttled(header: &Header, answer: &Bytes, by: Duration) -> Option<Bytes> {
    let (api, version) = (header.api?, header.version);
    let (correlation_id, mut kind) = decode_response(api, version, answer.clone()).ok()?;
    let millis = i32::try_from(by.as_millis()).unwrap_or(i32::MAX);
    let response = if let ResponseKind::Fetch(fetch) = &mut kind {
        fetch.throttle_time_ms = millis;
        kind.into()
    } else {
        let mut response: Response = kind.into();
        throttle::set_throttle_time(&mut response, millis).then_some(response)?
    };
    let frame = encode_response(api, version, correlation_id, &response).ok()?.concat();
    Some(Bytes::from(frame).slice(4..))
}
