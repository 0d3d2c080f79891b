//! Request bodies, and response bodies: JSON values, files and streamed lines.

use std::convert::Infallible;
use std::fs::File;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::{Body, Frame, Incoming, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};
use serde_json::Value;
use tokio::sync::mpsc;

use crate::error::ApiError;
use crate::platform;
use crate::route::{LiveLines, Reply};

/// An HTTP response.
pub(crate) type HttpResponse = Response<BoxBody<Bytes, Infallible>>;

/// The maximum number of bytes to drain from an oversized body. A client that cannot finish sending
/// does not read the response.
const MAX_DRAIN: usize = 64 << 20;
/// The number of chunks to buffer for a slow client.
const BACKLOG: usize = 64;
/// The size of a file chunk, in bytes.
const CHUNK_SIZE: usize = 64 << 10;

/// Reads a whole request body of at most `max_bytes`.
pub(crate) async fn read(mut body: Incoming, max_bytes: usize) -> Result<Vec<u8>, ApiError> {
    match Limited::new(&mut body, max_bytes).collect().await {
        Ok(collected) => Ok(collected.to_bytes().into()),
        Err(error) if error.is::<LengthLimitError>() => {
            drain(body, MAX_DRAIN).await;
            let message = format!("the request body exceeds the limit of {} MiB", max_bytes >> 20);
            Err(ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "INVALID_REQUEST", message))
        }
        Err(error) => Err(ApiError::invalid(format!("failed to read the request body: {error}"))),
    }
}

/// Discards up to `max_bytes` of a request body. Closing a connection with unread data would
/// discard the response.
pub(crate) async fn drain(body: Incoming, max_bytes: usize) {
    let mut body = Limited::new(body, max_bytes);
    while let Some(Ok(_)) = body.frame().await {}
}

/// Builds a JSON response.
pub(crate) fn json(value: &Value) -> HttpResponse {
    encoded_json(format!("{value}\n").into_bytes())
}

/// Builds a response from JSON that is already serialized.
pub(crate) fn encoded_json(json: Vec<u8>) -> HttpResponse {
    with_content_type("application/json", Full::new(json.into()).boxed())
}

/// Builds an error response.
pub(crate) fn error(error: ApiError) -> HttpResponse {
    let status = StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST);
    let mut response = json(&serde_json::to_value(error).unwrap_or_default());
    *response.status_mut() = status;
    response
}

/// Converts a handler's reply to an HTTP response. Must be called within a tokio runtime.
pub(crate) fn reply(reply: Reply) -> HttpResponse {
    match reply {
        Reply::Json(json) => encoded_json(json),
        Reply::JsonStream(mut pieces) => {
            let (sender, chunks) = mpsc::channel(1);
            tokio::task::spawn_blocking(move || {
                pieces.all(|piece| sender.blocking_send(piece.into()).is_ok())
            });
            with_content_type("application/json", ChunkedBody { chunks, remaining: None }.boxed())
        }
        Reply::Text(content_type, text) => with_content_type(content_type, Full::new(text.into()).boxed()),
        Reply::Bytes(bytes) => with_content_type("application/octet-stream", Full::new(bytes.into()).boxed()),
        Reply::File(file, len) => {
            let (sender, chunks) = mpsc::channel(BACKLOG);
            tokio::task::spawn_blocking(move || stream_file(&file, len, &sender));
            with_content_type(
                "application/octet-stream",
                ChunkedBody { chunks, remaining: Some(len) }.boxed(),
            )
        }
        Reply::Lines { initial, live } => {
            let (sender, chunks) = mpsc::channel(BACKLOG);
            tokio::spawn(stream_lines(initial, live, sender));
            with_content_type("application/x-ndjson", ChunkedBody { chunks, remaining: None }.boxed())
        }
    }
}

fn with_content_type(content_type: &'static str, body: BoxBody<Bytes, Infallible>) -> HttpResponse {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

/// Streams the first `len` bytes of a file. A client disconnect or a read error ends the stream
/// early, which the client can detect from the content length.
fn stream_file(file: &Arc<File>, len: u64, to: &mpsc::Sender<Bytes>) {
    let mut offset = 0;
    while offset < len {
        let size = usize::try_from(len - offset).unwrap_or(CHUNK_SIZE).min(CHUNK_SIZE);
        let mut chunk = vec![0; size];
        if platform::read_exact_at(file, &mut chunk, offset).is_err()
            || to.blocking_send(chunk.into()).is_err()
        {
            return;
        }
        offset += size as u64;
    }
}

/// Streams lines until the client disconnects or the event stream ends.
async fn stream_lines(initial: String, live: Option<LiveLines>, to: mpsc::Sender<Bytes>) {
    if !initial.is_empty() && to.send(initial.into()).await.is_err() {
        return;
    }
    let Some(LiveLines { mut events, mut line, tick_interval }) = live else { return };
    let mut ticks = tick_interval.map(tokio::time::interval);
    loop {
        let tick = async {
            match &mut ticks {
                Some(ticks) => {
                    ticks.tick().await;
                }
                None => std::future::pending().await,
            }
        };
        let event = tokio::select! {
            event = events.recv() => match event {
                Some(event) => Some(event),
                None => return,
            },
            () = tick => None,
            () = to.closed() => return,
        };
        if let Some(line) = line(event)
            && to.send(line.into()).await.is_err()
        {
            return;
        }
    }
}

/// A body that is streamed from a channel.
struct ChunkedBody {
    chunks: mpsc::Receiver<Bytes>,
    /// The number of bytes still to be sent, if known.
    remaining: Option<u64>,
}

impl Body for ChunkedBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let chunk = std::task::ready!(self.chunks.poll_recv(context));
        if let (Some(chunk), Some(remaining)) = (&chunk, &mut self.remaining) {
            *remaining = remaining.saturating_sub(chunk.len() as u64);
        }
        Poll::Ready(chunk.map(|chunk| Ok(Frame::data(chunk))))
    }

    fn size_hint(&self) -> SizeHint {
        self.remaining.map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}
