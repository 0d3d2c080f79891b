//! Enums over the requests, responses and keys of all APIs. `kafka-protocol` has equivalent types,
//! but lacks some APIs.

use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message, Request, VersionRange};
pub use klamm_types::ApiKey;

use super::schemas as messages;

macro_rules! kinds {
    ($($api:ident $key:literal $request:ident $response:ident;)*) => {
        $(const _: () = assert!(<messages::$request as Request>::KEY == $key);)*

        /// Returns the request header version for a version of an API.
        pub fn request_header_version(key: ApiKey, version: i16) -> i16 {
            match key { $(ApiKey::$api => messages::$request::header_version(version),)* }
        }

        /// Returns the response header version for a version of an API.
        pub fn response_header_version(key: ApiKey, version: i16) -> i16 {
            match key { $(ApiKey::$api => messages::$response::header_version(version),)* }
        }

        /// A request body, tagged by its API key.
        #[derive(Debug, PartialEq)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum RequestKind {
            $($api(messages::$request),)*
        }

        // Not derived, because a derived `clone` is inline, so every crate that calls it would
        // compile the `clone` of every message.
        impl Clone for RequestKind {
            fn clone(&self) -> Self {
                match self { $(Self::$api(request) => Self::$api(request.clone()),)* }
            }
        }

        /// A response body, tagged by its API key.
        #[derive(Debug, PartialEq)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum ResponseKind {
            $($api(messages::$response),)*
        }

        // Not derived, because a derived `clone` is inline, so every crate that calls it would
        // compile the `clone` of every message.
        impl Clone for ResponseKind {
            fn clone(&self) -> Self {
                match self { $(Self::$api(response) => Self::$api(response.clone()),)* }
            }
        }

        impl RequestKind {
            /// Appends the body, encoded in `version`.
            ///
            /// # Errors
            ///
            /// Returns an error if the version does not exist, or if a field is set that it does
            /// not support.
            pub fn encode(&self, out: &mut BytesMut, version: i16) -> anyhow::Result<()> {
                match self { $(Self::$api(request) => request.encode(out, version),)* }
            }

            /// Decodes a body in `version`, and leaves the remaining bytes.
            ///
            /// # Errors
            ///
            /// Returns an error if the version does not exist or the bytes are not a valid body.
            pub fn decode(key: ApiKey, bytes: &mut Bytes, version: i16) -> anyhow::Result<Self> {
                match key {
                    $(ApiKey::$api => Decodable::decode(bytes, version).map(Self::$api),)*
                }
            }
        }

        impl ResponseKind {
            /// Like [`RequestKind::encode`], for a response.
            ///
            /// # Errors
            ///
            /// See [`RequestKind::encode`].
            pub fn encode(&self, out: &mut BytesMut, version: i16) -> anyhow::Result<()> {
                match self { $(Self::$api(response) => response.encode(out, version),)* }
            }

            /// Like [`RequestKind::decode`], for a response.
            ///
            /// # Errors
            ///
            /// See [`RequestKind::decode`].
            #[cfg(feature = "client")]
            pub fn decode(key: ApiKey, bytes: &mut Bytes, version: i16) -> anyhow::Result<Self> {
                match key {
                    $(ApiKey::$api => Decodable::decode(bytes, version).map(Self::$api),)*
                }
            }
        }

        /// Returns the versions of a request for which there is a schema.
        pub const fn known_versions(key: ApiKey) -> VersionRange {
            match key { $(ApiKey::$api => <messages::$request as Message>::VERSIONS,)* }
        }

        $(impl From<messages::$request> for RequestKind {
            fn from(request: messages::$request) -> Self {
                Self::$api(request)
            }
        }

        impl From<messages::$response> for ResponseKind {
            fn from(response: messages::$response) -> Self {
                Self::$api(response)
            }
        })*
    };
}

klamm_types::with_apis!(kinds);

#[cfg(test)]
mod tests {
    use super::ApiKey;

    #[test]
    fn every_kafka_protocol_api_key_is_listed() {
        for number in 0..1000 {
            if let Ok(theirs) = kafka_protocol::messages::ApiKey::try_from(number) {
                assert_eq!(ApiKey::from(theirs) as i16, number);
            }
        }
    }
}
