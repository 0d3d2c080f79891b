//! Response bodies: JSON values, files and streamed lines.

use std::convert::Infallible;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full};
use hyper::Response;
use hyper::body::{Body, Frame, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use serde_json::Value;
use tokio::sync::mpsc;

use crate::route::{Coming, Reply};

/// An HTTP response.
pub(crate) type Answer = Response<BoxBody<Bytes, Infallible>>;

/// The number of chunks to buffer for a slow client.
const BACKLOG: usize = 64;
/// The size of a file chunk, in bytes.
const PIECE: usize = 64 << 10;

/// Builds a JSON response.
pub(crate) fn json(value: &Value) -> Answer {
    answer("application/json", Full::new(format!("{value}\n").into()).boxed())
}

/// Converts a handler's reply to an HTTP response. Must be called within a tokio runtime.
pub(crate) fn reply(reply: Reply) -> Answer {
    match reply {
        Reply::Json(value) => json(&value),
        Reply::Text(kind, text) => answer(kind, Full::new(text.into()).boxed()),
        Reply::Bytes(bytes) => answer("application/octet-stream", Full::new(bytes.into()).boxed()),
        Reply::File(file, len) => {
            let (sender, pieces) = mpsc::channel(BACKLOG);
            tokio::task::spawn_blocking(move || send(&file, len, &sender));
            answer("application/octet-stream", Pieces { pieces, left: Some(len) }.boxed())
        }
        Reply::Lines { kept, coming } => {
            let (sender, pieces) = mpsc::channel(BACKLOG);
            tokio::spawn(tell(kept, coming, sender));
            answer("application/x-ndjson", Pieces { pieces, left: None }.boxed())
        }
    }
}

fn answer(kind: &'static str, body: BoxBody<Bytes, Infallible>) -> Answer {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}

/// Streams the first `len` bytes of a file. A client disconnect or a read error ends the stream
/// early, which the client can detect from the content length.
fn send(file: &Arc<File>, len: u64, to: &mpsc::Sender<Bytes>) {
    let mut at = 0;
    while at < len {
        let size = usize::try_from(len - at).unwrap_or(PIECE).min(PIECE);
        let mut piece = vec![0; size];
        if file.read_exact_at(&mut piece, at).is_err() || to.blocking_send(piece.into()).is_err() {
            return;
        }
        at += size as u64;
    }
}

/// Streams lines until the client disconnects or the event stream ends.
async fn tell(kept: String, coming: Option<Coming>, to: mpsc::Sender<Bytes>) {
    if !kept.is_empty() && to.send(kept.into()).await.is_err() {
        return;
    }
    let Some(Coming { mut events, mut line, every }) = coming else { return };
    let mut ticks = every.map(tokio::time::interval);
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
struct Pieces {
    pieces: mpsc::Receiver<Bytes>,
    /// The number of bytes still to be sent, if known.
    left: Option<u64>,
}

impl Body for Pieces {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let piece = std::task::ready!(self.pieces.poll_recv(context));
        if let (Some(piece), Some(left)) = (&piece, &mut self.left) {
            *left = left.saturating_sub(piece.len() as u64);
        }
        Poll::Ready(piece.map(|piece| Ok(Frame::data(piece))))
    }

    fn size_hint(&self) -> SizeHint {
        self.left.map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}
