//! The `list-offsets` step (ListOffsets).

use std::time::Duration;

use klamm_node::{NodeId, TopicPartition};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::{Runner, ask};
use crate::report::Failure;
use crate::step::{ListOffsets, Moment};
use crate::theatre::{Answer, Theatre, Ticket};

/// The ListOffsets version that added the max-timestamp lookup (KIP-734). Later versions are not
/// needed.
const VERSION: i16 = 7;

impl<T: Theatre> Runner<T> {
    pub(super) fn list_offsets(&mut self, what: &ListOffsets) -> Vec<Failure> {
        let told = self.offset_of(what);
        let partition = &what.partition;
        let moment = match what.moment {
            Moment::Earliest => "earliest".to_owned(),
            Moment::Latest => "latest".to_owned(),
            Moment::MaxTimestamp => "max-timestamp".to_owned(),
            Moment::Ago(ago) => crate::syntax::time::show(ago),
        };
        let (error, offset) = match &told {
            Ok(offset) => (ErrorCode::None.name(), Some(*offset)),
            Err(error) => (error.as_str(), None),
        };
        let says = offset.map_or_else(|| error.to_owned(), |offset| offset.to_string());
        self.told.push(format!("{} looks up {partition} {moment}: {says}", what.client));
        let name = format!("offset lookup for {partition} ({moment})");
        if error != what.error {
            return vec![Failure::new(name, what.error.clone(), says)];
        }
        match what.offset {
            Some(expected) if offset != Some(expected) => {
                vec![Failure::new(name, format!("offset {expected}"), format!("offset {says}"))]
            }
            _ => Vec::new(),
        }
    }

    /// Returns the offset, or the name of the error.
    fn offset_of(&mut self, what: &ListOffsets) -> Result<i64, String> {
        let Some(consumer) = self.consumers.get(&what.client) else {
            return Err(ErrorCode::UnknownServerError.name().to_owned());
        };
        let (client, timeout, read_committed) = consumer.asks_as();
        let leader = match what.broker {
            Some(broker) => broker,
            None => self.leader_of(client, &what.partition, timeout)?,
        };
        let version =
            self.bounded(client, ApiKey::ListOffsets, VERSION).map_err(|error| error.to_string())?;
        let timestamp = match what.moment {
            Moment::Latest => -1,
            Moment::Earliest => -2,
            Moment::MaxTimestamp if version < VERSION => {
                return Err(ErrorCode::UnsupportedVersion.name().to_owned());
            }
            Moment::MaxTimestamp => -3,
            Moment::Ago(ago) => {
                let ago = i64::try_from(ago.as_millis()).unwrap_or(i64::MAX);
                self.stage.wall_millis().saturating_sub(ago).max(0)
            }
        };
        let partition = ListOffsetsPartition::default()
            .with_partition_index(what.partition.partition)
            .with_current_leader_epoch(what.epoch.unwrap_or(-1))
            .with_timestamp(timestamp);
        let topic = ListOffsetsTopic::default()
            .with_name(TopicName(what.partition.topic.clone()))
            .with_partitions(vec![partition]);
        let request = ListOffsetsRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_isolation_level(read_committed.into())
            .with_topics(vec![topic]);
        let ticket =
            self.stage.ask(client, leader, ApiKey::ListOffsets, version, Request::ListOffsets(request));
        match self.answer_within(ticket, timeout) {
            Some(Answer::Response(answer)) => offset(&answer),
            Some(_) => Err("DISCONNECTED".to_owned()),
            None => Err(ErrorCode::RequestTimedOut.name().to_owned()),
        }
    }

    /// Returns a partition's leader according to the first broker that responds in time.
    fn leader_of(
        &mut self,
        client: u32,
        partition: &TopicPartition,
        timeout: Duration,
    ) -> Result<NodeId, String> {
        let (key, version) = ask::METADATA;
        let mut error = "DISCONNECTED";
        for broker in self.stage.brokers() {
            let request = ask::metadata(&partition.topic, false);
            let ticket = self.stage.ask(client, broker, key, version, request);
            match self.answer_within(ticket, timeout) {
                Some(Answer::Response(answer)) => return ask::leader(&answer, partition.partition),
                Some(_) => {}
                None => error = ErrorCode::RequestTimedOut.name(),
            }
        }
        Err(error.to_owned())
    }

    /// Waits up to `time` for a response. On timeout, closes the connection.
    fn answer_within(&mut self, ticket: Ticket, time: Duration) -> Option<Answer> {
        let until = self.stage.now() + time;
        loop {
            if let Some(answer) = self.stage.answer(ticket) {
                return Some(answer);
            }
            if !self.tick(until) {
                let answer = self.stage.answer(ticket);
                if answer.is_none() {
                    self.stage.give_up(ticket);
                }
                return answer;
            }
        }
    }
}

/// Returns the offset of the only partition in a response.
fn offset(answer: &Response) -> Result<i64, String> {
    let found = match answer {
        Response::Other(kind) => match &**kind {
            ResponseKind::ListOffsets(answer) => answer.topics.first(),
            _ => None,
        },
        Response::Fetch(_) => None,
    };
    let partition = found.and_then(|topic| topic.partitions.first());
    match partition {
        Some(partition) if partition.error_code == 0 => Ok(partition.offset),
        Some(partition) => Err(ask::error_name(partition.error_code)),
        None => Err(ask::error_name(ask::refusal(answer).map_or(-1, ErrorCode::code))),
    }
}
