//! Load clients. Each runs one workload for its whole lifetime and keeps a report of the results.

mod consumer;
mod leaders;
mod observation;
mod offset_poller;
mod producer;
mod transactional;

pub(crate) use self::consumer::Consumer;
pub use self::consumer::{ConsumerReport, ConsumerSpec, SeenRecord};
pub use self::observation::{Observation, RecordId};
pub(crate) use self::offset_poller::OffsetPoller;
pub use self::offset_poller::WatcherSpec;
pub(crate) use self::producer::Producer;
pub use self::producer::{Acknowledged, ProducerReport, ProducerSpec};
pub(crate) use self::transactional::Transactional;
pub use self::transactional::read_key;
pub use self::transactional::{TransactionOutcome, TransactionalReport, TransactionalSpec};
