//! Reads and writes frames, and parses just enough of a request to identify it.

use std::collections::VecDeque;
use std::future::pending;
use std::io;

use bytes::{Buf, Bytes, BytesMut};
use klamm_wire::frame::{FrameError, missing, split_frame};
use klamm_wire::record::varint;
use klamm_wire::{ApiKey, StrBytes};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::tcp::OwnedReadHalf;
use tokio::time::Instant;

/// Maximum frame size. The broker enforces its own configured limits.
const MAX_FRAME: usize = 512 << 20;
/// Maximum size of one read, and of read-ahead.
const CHUNK: usize = 256 << 10;

/// An error while reading frames.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Socket(#[from] io::Error),
}

/// A reader of size-prefixed frames.
#[derive(Debug)]
pub(crate) struct FrameReader<S = OwnedReadHalf> {
    pub(crate) stream: S,
    buffer: BytesMut,
    ended: bool,
    /// The number of bytes that have been read.
    total: u64,
    /// The value of `total` after each read since the last frame was complete, and its time.
    reads: VecDeque<(u64, Instant)>,
}

impl<S: AsyncRead + Unpin> FrameReader<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self { stream, buffer: BytesMut::new(), ended: false, total: 0, reads: VecDeque::new() }
    }

    /// Returns the time at which the last frame that was returned had been read.
    pub(crate) fn received_at(&self) -> Instant {
        self.reads.front().map_or_else(Instant::now, |(_, at)| *at)
    }

    /// Returns the next frame without its size prefix, or `None` if the peer has closed the
    /// connection. Cancel safe.
    pub(crate) async fn frame(&mut self) -> Result<Option<Bytes>, ReadError> {
        loop {
            if let Some(frame) = split_frame(&mut self.buffer, MAX_FRAME)? {
                let consumed = self.total - self.buffer.len() as u64;
                self.reads.retain(|(total, _)| *total >= consumed);
                return Ok(Some(frame));
            }
            if self.ended {
                return Ok(None);
            }
            // Reserve at most one chunk at a time, because the size prefix is untrusted.
            self.buffer.reserve(missing(&self.buffer, MAX_FRAME)?.clamp(4096, CHUNK));
            self.fill().await?;
        }
    }

    /// Completes once the peer has closed the connection and all of its frames have been consumed.
    pub(crate) async fn closed(&mut self) {
        while !self.ended {
            if self.buffer.len() >= CHUNK {
                return pending().await;
            }
            self.buffer.reserve(4096);
            if self.fill().await.is_err() {
                self.ended = true;
            }
        }
        if missing(&self.buffer, MAX_FRAME).is_ok_and(|missing| missing == 0) {
            pending().await
        }
    }

    /// Reads ahead until `until` completes, even if the peer closes the connection meanwhile.
    pub(crate) async fn read_ahead(&mut self, until: impl Future<Output = ()>) {
        let mut until = std::pin::pin!(until);
        tokio::select! {
            () = &mut until => {}
            () = self.closed() => until.await,
        }
    }

    /// Discards input until the peer closes the connection.
    pub(crate) async fn drain(&mut self) {
        while !self.ended {
            self.buffer.clear();
            self.reads.clear();
            self.buffer.reserve(4096);
            if self.fill().await.is_err() {
                return;
            }
        }
    }

    async fn fill(&mut self) -> io::Result<()> {
        let len = self.stream.read_buf(&mut self.buffer).await?;
        self.ended = len == 0;
        self.total += len as u64;
        self.reads.push_back((self.total, Instant::now()));
        Ok(())
    }
}

/// Writes a frame, adding its size prefix.
pub(crate) async fn send(to: &mut (impl AsyncWrite + Unpin), frame: Bytes) -> io::Result<()> {
    let len = u32::try_from(frame.len()).map_err(io::Error::other)?.to_be_bytes();
    to.write_all_buf(&mut Buf::chain(&len[..], frame)).await?;
    // TLS may buffer part of the frame.
    to.flush().await
}

/// The parsed header of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Header {
    /// The numeric API key.
    pub(crate) raw_api_key: i16,
    /// The API, if klamm knows it.
    pub(crate) api: Option<ApiKey>,
    pub(crate) version: i16,
    pub(crate) client_id: Option<StrBytes>,
    /// Whether the request gets no response, which is true of Produce with `acks=0`.
    pub(crate) expects_no_response: bool,
}

impl Header {
    /// Parses the header. Returns `None` if the frame is not a request.
    pub(crate) fn read(frame: &Bytes) -> Option<Self> {
        let mut rest = frame.clone();
        let (raw_api_key, version) = (rest.try_get_i16().ok()?, rest.try_get_i16().ok()?);
        rest.try_get_i32().ok()?;
        let client_id = match usize::try_from(rest.try_get_i16().ok()?) {
            Ok(len) if len <= rest.len() => Some(StrBytes::from_utf8(rest.split_to(len)).ok()?),
            Ok(_) => return None,
            Err(_) => None,
        };
        let api = ApiKey::try_from(raw_api_key).ok();
        let expects_no_response = api == Some(ApiKey::Produce) && acks(version, &rest)? == 0;
        Some(Self { raw_api_key, api, version, client_id, expects_no_response })
    }
}

/// Reads `acks` from a Produce request. `rest` starts after the client id.
fn acks(version: i16, mut rest: &[u8]) -> Option<i16> {
    if version >= 9 {
        for _ in 0..varint::read_unsigned(&mut rest)? {
            varint::read_unsigned(&mut rest)?;
            let len = varint::read_unsigned(&mut rest)? as usize;
            rest = rest.get(len..)?;
        }
        let transactional_id = (varint::read_unsigned(&mut rest)? as usize).saturating_sub(1);
        rest = rest.get(transactional_id..)?;
    } else if version >= 3 {
        let transactional_id = usize::try_from(rest.try_get_i16().ok()?).unwrap_or(0);
        rest = rest.get(transactional_id..)?;
    }
    rest.try_get_i16().ok()
}

#[cfg(test)]
mod tests {
    use klamm_wire::api::encode_request;
    use klamm_wire::messages::{ProduceRequest, TransactionalId};
    use klamm_wire::{Request, RequestHeader};

    use super::*;

    #[test]
    fn acks_0_is_detected_in_every_produce_version() {
        for version in 3..=13 {
            for (acks, id) in [(0, None), (-1, None), (0, Some("t")), (1, Some("transactional"))] {
                let id = id.map(|id| TransactionalId(id.to_owned().into()));
                let request = ProduceRequest::default().with_acks(acks).with_transactional_id(id);
                let client_id = Some(StrBytes::from("me".to_owned()));
                let header = RequestHeader {
                    api_key: ApiKey::Produce,
                    api_version: version,
                    correlation_id: 1,
                    client_id: client_id.clone(),
                };
                let frame = encode_request(&header, &Request::Produce(request)).unwrap().slice(4..);
                let read = Header::read(&frame).unwrap();
                assert_eq!((read.expects_no_response, read.client_id), (acks == 0, client_id), "v{version}");
            }
        }
        assert_eq!(Header::read(&Bytes::from_static(b"\0\x03\0\0\0\0\0\0\0\x09abc")), None);
    }
}
