//! Types shared by brokers and controllers: the node context, effects, configuration and trace
//! events.
//!
//! A broker or controller is a state machine. It receives a [`Ctx`] with the current time, a random
//! number generator and a trace, and acts on the outside world only by pushing an [`Effect`] to
//! that context. It has no clock, sockets, threads or files of its own.

pub mod breakpoint;
mod client_address;
mod client_identity;
pub mod config;
pub mod ctx;
mod difference;
pub mod effect;
pub mod idle;
pub mod ids;
mod java_hash;
#[cfg(test)]
mod kafka_versions_doc;
pub mod lag;
pub mod legacy_behavior;
mod nearest;
mod opaque_box;
mod principal;
mod printable;
mod rate;
mod rejection;
mod request;
pub mod rng;
mod samples;
pub mod sasl;
pub mod sasl_outcome;
pub mod scram;
pub mod secrets;
mod sensor;
pub mod shard;
pub mod shell;
pub mod shrink;
pub mod text;
pub mod time;
pub mod timer;
pub mod trace;
mod wait_reason;

pub use breakpoint::BreakpointKind;
pub use client_address::ClientAddress;
pub use client_identity::{ClientIdentity, IN_PROCESS_HOST};
pub use ctx::Ctx;
pub use difference::{Accepted, Difference};
pub use effect::{CallId, Effect, Incoming, Origin, ReplyTo, SendError};
pub use ids::{ConnectionId, NodeId, TopicIdPartition, TopicPartition, is_internal_topic, uuid_text};
pub use java_hash::java_hash_code;
pub use klamm_types::{Address, host_port, state};
pub use legacy_behavior::{LegacyBehavior, LegacyBehaviors};
pub use nearest::{describe_unknown_name, nearest};
pub use principal::Principal;
pub use printable::{printable, printable_lines};
pub use rate::Rate;
pub use rejection::{Blocker, Rejection, Removed, StatedReason};
pub use request::RequestContext;
pub use rng::Rng;
pub use samples::Samples;
pub use sensor::Sensor;
pub use time::{Timestamp, WallTime};
pub use timer::TimerTable;
pub use trace::{
    ClientTraceEvent, EventId, EventKind, GroupEvent, NarrativeEvent, ShareEvent, Trace, TraceEvent,
    TraceKind, TracePattern, TransactionEvent, UnknownKind, narrate,
};
pub use wait_reason::WaitReason;
