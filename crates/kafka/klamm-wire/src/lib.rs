//! The Kafka wire protocol: frames, the table of supported APIs, record batches and error codes.
//!
//! This is a thin layer over [`kafka_protocol`], which provides the message schemas. It adds what a
//! broker needs around them, and does no I/O.

pub mod addresses;
pub mod api;
mod api_error;
pub mod consumer_protocol;
pub mod error_response;
pub mod fetch_response;
pub mod frame;
pub mod internal;
pub mod legacy_errors;
pub mod limits;
pub mod messages;
mod partitioner;
pub mod record;
pub mod release;
pub mod request_groups;
pub mod request_topics;
pub mod request_transactions;
pub mod resource_error;
pub mod size;
pub mod throttle;
mod uuid_base64;

pub use api::{Api, ApiKey, DecodedRequest, FrameError, Request, RequestHeader, Response};
pub use api_error::ApiError;
pub use fetch_response::{FetchPartition, FetchResponse, FetchTopic};
pub use kafka_protocol::protocol::StrBytes;
pub use klamm_types::ErrorCode;
pub use partitioner::partition_for_key;
pub use record::batch::{BatchHeader, BatchIter, RecordBatch};
pub use record::builder::BatchBuilder;
pub use record::compress::Compression;
pub use record::error::RecordError;
pub use record::record::{Record, Records};
pub use release::KafkaVersion;
pub use uuid::Uuid;
pub use uuid_base64::{decode_uuid, encode_uuid};
