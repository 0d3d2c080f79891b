//! Limits the advertised API versions to those whose responses the proxy can parse, so that no
//! broker address escapes rewriting.

use bytes::{BufMut as _, Bytes, BytesMut};
use klamm_wire::addresses;
use klamm_wire::record::varint;

/// With this error, the response is in version 0 regardless of the request version (KIP-511).
const UNSUPPORTED_VERSION: i16 = 35;
/// The size of an entry: API key, minimum version and maximum version.
const ENTRY_SIZE: usize = 6;

/// Removes versions that are newer than the known response schemas from an ApiVersions response.
/// Returns the response unchanged if there are none, or if it is malformed.
pub(crate) fn restrict(version: i16, response: Bytes) -> Bytes {
    rewrite(version, &response).unwrap_or(response)
}

fn rewrite(version: i16, response: &[u8]) -> Option<Bytes> {
    let (head, mut rest) = response.split_at_checked(6)?;
    let error = i16::from_be_bytes([head[4], head[5]]);
    let is_compact = version >= 3 && error != UNSUPPORTED_VERSION;
    let count = if is_compact {
        varint::read_unsigned(&mut rest)?.checked_sub(1)?
    } else {
        let (count, after) = rest.split_first_chunk()?;
        rest = after;
        u32::from_be_bytes(*count)
    };
    let (mut entries, mut kept, mut is_changed) = (BytesMut::new(), 0, false);
    for _ in 0..count {
        let whole = rest;
        let (entry, after) = rest.split_at_checked(ENTRY_SIZE)?;
        rest = after;
        if is_compact {
            for _ in 0..varint::read_unsigned(&mut rest)? {
                varint::read_unsigned(&mut rest)?;
                let len = varint::read_unsigned(&mut rest)? as usize;
                rest = rest.get(len..)?;
            }
        }
        let tags = &whole[ENTRY_SIZE..whole.len() - rest.len()];
        let number = |at: usize| i16::from_be_bytes([entry[at], entry[at + 1]]);
        let (min, max) = (number(2), number(4));
        let known = addresses::versions(number(0)).map_or(-1, |versions| *versions.end());
        is_changed |= known < max;
        if min <= known {
            entries.put_slice(&entry[..4]);
            entries.put_i16(max.min(known));
            entries.put_slice(tags);
            kept += 1;
        }
    }
    if !is_changed {
        return None;
    }
    let mut out = BytesMut::from(head);
    if is_compact {
        varint::write_unsigned(&mut out, kept + 1);
    } else {
        out.put_u32(kept);
    }
    out.put_slice(&entries);
    out.put_slice(rest);
    Some(out.freeze())
}

#[cfg(test)]
mod tests {
    use klamm_wire::ApiKey;
    use klamm_wire::api::{decode_response, encode_response};
    use klamm_wire::messages::api_versions_response::{ApiVersion, SupportedFeatureKey};
    use klamm_wire::messages::{ApiVersionsResponse, ResponseKind};

    use super::*;

    fn response(version: i16, error: i16, apis: &[(i16, i16, i16)]) -> Bytes {
        let entry = |(key, min, max): &(i16, i16, i16)| {
            ApiVersion::default().with_api_key(*key).with_min_version(*min).with_max_version(*max)
        };
        let mut response = ApiVersionsResponse::default()
            .with_error_code(error)
            .with_api_keys(apis.iter().map(entry).collect());
        if version >= 3 {
            let feature = SupportedFeatureKey::default().with_name("f".to_owned().into()).with_max_version(3);
            response = response.with_supported_features(vec![feature]);
        }
        let kind = ResponseKind::ApiVersions(response);
        Bytes::from(encode_response(ApiKey::ApiVersions, version, 9, &kind.into()).unwrap().concat())
            .slice(4..)
    }

    #[test]
    fn only_unknown_versions_are_removed() {
        for version in 0..=4 {
            let known = response(version, 0, &[(0, 0, 13), (3, 0, 13), (12, 0, 4)]);
            assert_eq!(restrict(version, known.clone()), known, "v{version}");
            let newer = response(version, 0, &[(0, 0, 13), (3, 0, 99), (12, 5, 6), (999, 0, 0)]);
            let restrict = restrict(version, newer);
            assert_eq!(restrict, response(version, 0, &[(0, 0, 13), (3, 0, 13)]), "v{version}");
            decode_response(ApiKey::ApiVersions, version, restrict).unwrap();
        }
    }

    #[test]
    fn unsupported_version_response_is_parsed_as_v0() {
        let unsupported = response(0, UNSUPPORTED_VERSION, &[(18, 0, 99)]);
        assert_eq!(restrict(7, unsupported), response(0, UNSUPPORTED_VERSION, &[(18, 0, 5)]));
        let truncated = Bytes::from_static(b"\0\0\0\x01\0\0\0\0\0\x09\0");
        assert_eq!(restrict(0, truncated.clone()), truncated);
    }
}
