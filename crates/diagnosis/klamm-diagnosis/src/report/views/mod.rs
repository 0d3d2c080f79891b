//! JSON views of a cluster, used in the responses of the HTTP control API and by the web UI. They
//! only convert data from a `World`, and compute nothing themselves.

mod clock;
mod cluster;
mod event;
mod explain;
mod group;
mod message;
mod metric;
mod node;
mod record;
mod topic;

pub use clock::Clock;
pub use cluster::{Cluster, Snapshot};
pub use event::Event;
pub use explain::{About, Sentence, Why, partition};
pub use group::{Group, GroupWithLag, groups, groups_with_lag};
pub use message::{Message, messages};
pub use metric::{Measured, Metric, metrics};
pub use node::{Node, nodes};
pub use record::{FullRecord, Record};
pub use topic::{Partition, Topic, topics};
