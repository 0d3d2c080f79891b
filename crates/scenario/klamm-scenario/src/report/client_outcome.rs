//! The results that clients receive, as data.

use klamm_common::TopicPartition;
use klamm_sim_client::rules::ProducerIdAndEpoch;
use serde_json::{Value, json};

use crate::run::step_error::StepError;

/// The maximum number of records that a read lists.
const MAX_READ_RECORDS: usize = 20;

/// A result that a client received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientOutcome {
    /// The client's name, or `None` for the admin client of the steps.
    client: Option<String>,
    /// A description without the client's name.
    summary: String,
    status: Status,
    operation: Operation,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Status {
    /// Neither a success nor an error, such as a throttle.
    Info,
    Succeeded,
    /// The error's name.
    Failed(String),
}

/// What a client did to get a result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Operation {
    Send,
    /// The sends of a background load during a step.
    Load,
    /// A fetch or a poll. `records` has the latest of the `count` records, if they are known.
    Read {
        count: usize,
        records: Vec<ReadRecord>,
    },
    Transaction(Option<ProducerIdAndEpoch>),
    Other,
}

/// A record that a consumer has read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReadRecord {
    pub(crate) partition: TopicPartition,
    pub(crate) offset: i64,
    /// The leader epoch, if the consumer knows it.
    pub(crate) epoch: Option<i32>,
}

impl Operation {
    /// Creates a read of these records.
    pub(crate) fn read(records: impl ExactSizeIterator<Item = ReadRecord>) -> Self {
        let count = records.len();
        Self::Read { count, records: records.skip(count.saturating_sub(MAX_READ_RECORDS)).collect() }
    }
}

impl ClientOutcome {
    /// Creates an outcome that is neither a success nor an error.
    pub(crate) fn new(client: &str, operation: Operation, summary: impl Into<String>) -> Self {
        Self { client: Some(client.to_owned()), summary: summary.into(), status: Status::Info, operation }
    }

    /// Creates an outcome of the admin client.
    pub(crate) const fn of_admin(summary: String) -> Self {
        Self { client: None, summary, status: Status::Info, operation: Operation::Other }
    }

    /// Makes this a success.
    pub(crate) fn succeeded(self) -> Self {
        Self { status: Status::Succeeded, ..self }
    }

    /// Sets the status from an error's name, which is `NONE` for a success.
    pub(crate) fn with_error(self, error: &StepError) -> Self {
        if error.is_none() {
            return self.succeeded();
        }
        Self { status: Status::Failed(error.to_string()), ..self }
    }

    /// Returns the client's name, which is `None` for the admin client, and the name of its error.
    /// A send has no final error here, because its outcomes include the attempts that are retried.
    pub(crate) fn final_error(&self) -> Option<(Option<&str>, &str)> {
        let Status::Failed(error) = &self.status else { return None };
        (self.operation != Operation::Send).then_some((self.client.as_deref(), error))
    }

    /// Renders the outcome. `index` is that of its line in `client_results`.
    pub(super) fn to_json(&self, index: usize) -> Value {
        let mut value = match &self.operation {
            Operation::Send => json!({ "operation": "send" }),
            Operation::Load => json!({ "operation": "load" }),
            Operation::Read { count, records } => {
                let records = records.iter().map(|ReadRecord { partition, offset, epoch }| {
                    json!({ "partition": partition.to_string(), "offset": offset, "epoch": epoch })
                });
                json!({ "operation": "read", "count": count, "records": Vec::from_iter(records) })
            }
            Operation::Transaction(producer) => json!({
                "operation": "transaction",
                "producer_id": producer.map(|producer| producer.id),
                "producer_epoch": producer.map(|producer| producer.epoch),
            }),
            Operation::Other => json!({ "operation": "other" }),
        };
        let (status, error) = match &self.status {
            Status::Info => ("info", None),
            Status::Succeeded => ("succeeded", None),
            Status::Failed(error) => ("failed", Some(error)),
        };
        value["index"] = json!(index);
        value["client"] = json!(self.client);
        value["status"] = json!(status);
        value["error"] = json!(error);
        value["summary"] = json!(self.summary);
        value
    }
}
