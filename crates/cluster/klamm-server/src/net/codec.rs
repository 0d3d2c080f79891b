//! Decodes received bytes into requests for the world.

use bytes::{Bytes, BytesMut};
use klamm_common::ConnectionId;
use klamm_wire::api::{Api, FrameError, decode_request_in, unsupported_api_versions};
use klamm_wire::messages::{ResponseKind, SaslAuthenticateRequest};
use klamm_wire::record::inspect::{
    DECOMPRESSED_LIMIT, inspect_each, inspect_partition, inspect_small_produce,
};
use klamm_wire::record::recompress::{Codecs, Recompressed, recompress};
use klamm_wire::{ApiKey, KafkaVersion, Request, Response, frame};
use klamm_world::ClientRequest;
use parking_lot::{Mutex, MutexGuard};

/// Maximum decompressed size of one request's records that is handled on a runtime thread, in
/// bytes. That takes 1 to 2 ms.
const MAX_INLINE_DECOMPRESSED: usize = 1 << 20;

/// The size up to which a request is copied out of the read buffer. A larger one fills most of it.
const MAX_DETACHED: usize = 16 << 10;

/// A decoded frame.
#[derive(Debug)]
pub(crate) enum Received {
    Request(Box<ClientRequest>),
    /// A Produce request whose records are too large to decompress inline, and have not been
    /// [inspected](inspect_large) yet.
    Large(Box<ClientRequest>),
    /// The response to an ApiVersions request with an unsupported version (KIP-511).
    Unsupported(Bytes),
}

/// Held while a batch of up to the maximum size is decompressed, so that only one is in memory at a
/// time.
static LARGE_BATCH_LOCK: Mutex<()> = Mutex::new(());

/// Validates the records of a [`Received::Large`] request. This may take seconds, so call it on a
/// blocking thread.
///
/// Concurrent requests take turns, one partition at a time.
pub(crate) fn inspect_large(request: &mut ClientRequest) {
    let Request::Produce(produce) = &request.request else { return };
    request.inspected = Some(inspect_each(produce, |records| {
        let guard = LARGE_BATCH_LOCK.lock();
        let inspected = inspect_partition(records, request.api_version);
        MutexGuard::unlock_fair(guard);
        inspected
    }));
}

/// Recompresses the records of a Produce request with their topics' codecs. This may take seconds,
/// so call it on a blocking thread.
pub(crate) fn recompress_all(request: &mut ClientRequest, codecs: &Codecs) {
    let inspected = request.inspected.iter_mut().flatten().flatten();
    for (batches, codec) in inspected.zip(codecs.iter().flatten()) {
        let (Ok(batches), Some(codec)) = (batches, *codec) else { continue };
        for inspected in batches {
            let batch = recompress(&inspected.batch, codec, MAX_INLINE_DECOMPRESSED).or_else(|_| {
                let guard = LARGE_BATCH_LOCK.lock();
                let batch = recompress(&inspected.batch, codec, DECOMPRESSED_LIMIT);
                MutexGuard::unlock_fair(guard);
                batch
            });
            inspected.recoded = Some(Box::new(Recompressed { codec, batch }));
        }
    }
}

/// Takes the next raw SASL token, wrapped in the SaslAuthenticate request that would carry it after
/// SaslHandshake v1.
pub(crate) fn next_token(
    connection: ConnectionId,
    received: &mut BytesMut,
    max: usize,
) -> Result<Option<Received>, FrameError> {
    let Some(token) = frame::split_frame(received, max)? else { return Ok(None) };
    Ok(Some(Received::Request(Box::new(ClientRequest {
        connection,
        correlation_id: 0,
        api_key: ApiKey::SaslAuthenticate,
        api_version: 0,
        client_id: None,
        request: Request::SaslAuthenticate(SaslAuthenticateRequest::default().with_auth_bytes(token)),
        inspected: None,
    }))))
}

/// Encodes the response to a raw SASL token, which is also a raw token.
pub(crate) fn encode_raw_token(response: &Response) -> Vec<Bytes> {
    let token = match response {
        Response::Other(response) => match &**response {
            ResponseKind::SaslAuthenticate(response) => response.auth_bytes.clone(),
            _ => Bytes::new(),
        },
        _ => Bytes::new(),
    };
    let len = u32::try_from(token.len()).unwrap_or(u32::MAX);
    vec![Bytes::copy_from_slice(&len.to_be_bytes()), token]
}

/// Copies a small request out of the connection's read buffer. The trace keeps strings of requests,
/// and each would keep a whole buffer in memory. A log makes its own copy of small batches.
fn detach(frame: Bytes) -> Bytes {
    let is_produce = frame.starts_with(&(ApiKey::Produce as i16).to_be_bytes());
    if is_produce || frame.len() > MAX_DETACHED { frame } else { Bytes::copy_from_slice(&frame) }
}

/// Takes the next complete request to a broker or controller from `received`. The records of a
/// Produce request are validated here, outside the lock.
pub(crate) fn next_request(
    connection: ConnectionId,
    received: &mut BytesMut,
    max: usize,
    release: KafkaVersion,
    to_controller: bool,
) -> Result<Option<Received>, FrameError> {
    let Some(frame) = frame::split_frame(received, max)? else { return Ok(None) };
    let decoded = match decode_request_in(detach(frame), release) {
        Err(FrameError::UnsupportedApiVersions { correlation_id }) => {
            return Ok(Some(Received::Unsupported(unsupported_api_versions(correlation_id, release))));
        }
        decoded => decoded?,
    };
    let header = decoded.header;
    let api = Api::of(header.api_key);
    if !(if to_controller { api.is_advertised_by_controller() } else { api.is_advertised_by_broker() }) {
        return Err(FrameError::NotServed(header.api_key));
    }
    let inspected = match &decoded.request {
        Request::Produce(produce) => {
            inspect_small_produce(produce, header.api_version, MAX_INLINE_DECOMPRESSED)
        }
        _ => None,
    };
    let is_large = inspected.is_none() && header.api_key == ApiKey::Produce;
    let request = Box::new(ClientRequest {
        connection,
        correlation_id: header.correlation_id,
        api_key: header.api_key,
        api_version: header.api_version,
        client_id: header.client_id,
        request: decoded.request,
        inspected,
    });
    Ok(Some(if is_large { Received::Large(request) } else { Received::Request(request) }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_id_does_not_keep_the_read_buffer_in_memory() {
        // ApiVersions v0, with correlation id 1 and the client id "app".
        let mut received = BytesMut::from(&b"\0\0\0\x0d\0\x12\0\0\0\0\0\x01\0\x03app"[..]);
        let buffer = received.as_ptr_range();
        let request = next_request(ConnectionId(1), &mut received, 100, KafkaVersion::NEWEST, false);
        let Ok(Some(Received::Request(request))) = request else { panic!("{request:?}") };
        let client_id = request.client_id.unwrap();
        assert_eq!(&*client_id, "app");
        assert!(!buffer.contains(&client_id.as_ptr()));
    }
}
