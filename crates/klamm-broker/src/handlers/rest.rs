//! Merges authorization results into coordinator responses.
//!
//! The coordinator sees only the authorized part of a request. The unauthorized entries are kept
//! here and merged into its response. For "all topics" requests, topics that the principal may not
//! describe are filtered out.

use klamm_metadata::Authorizer;
use klamm_node::{ConnectionId, Effect, ReplyTo};
use klamm_wire::Response;
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponseTopic;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic;
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponseTopic,
};
use klamm_wire::messages::offset_fetch_response::OffsetFetchResponseGroup;
use rustc_hash::FxHashMap;

use crate::rights::sees_topic;

/// The authorization results to merge into one response.
#[derive(Debug, Clone)]
pub(crate) enum Rest {
    /// The unauthorized groups, which are listed last.
    DeleteGroups(Vec<DeletableGroupResult>),
    OffsetFetch {
        /// The authorizer for the requesting principal.
        rights: Authorizer,
        /// For each authorized group, whether all topics were requested.
        of_all: Vec<bool>,
        /// The unauthorized groups and their positions in the response, in ascending order.
        refused: Vec<(usize, OffsetFetchResponseGroup)>,
    },
    DescribeShareGroupOffsets {
        /// The authorizer for the requesting principal.
        rights: Authorizer,
        /// For each authorized group, its unauthorized topics, or `None` if all topics were
        /// requested.
        topics: Vec<Option<Vec<DescribeShareGroupOffsetsResponseTopic>>>,
        /// The unauthorized groups and their positions in the response, in ascending order.
        refused: Vec<(usize, DescribeShareGroupOffsetsResponseGroup)>,
    },
    /// The unauthorized topics, which are listed first.
    AlterShareGroupOffsets(Vec<AlterShareGroupOffsetsResponseTopic>),
    /// The unauthorized topics, which are listed first.
    DeleteShareGroupOffsets(Vec<DeleteShareGroupOffsetsResponseTopic>),
}

impl Rest {
    fn join(self, answer: &mut ResponseKind) {
        match (self, answer) {
            (Self::DeleteGroups(refused), ResponseKind::DeleteGroups(answer)) => {
                answer.results.extend(refused);
            }
            (Self::OffsetFetch { rights, of_all, refused }, ResponseKind::OffsetFetch(answer)) => {
                for (group, _) in answer.groups.iter_mut().zip(&of_all).filter(|(_, of_all)| **of_all) {
                    group.topics.retain(|topic| sees_topic(&rights, &topic.name));
                }
                // Older versions have a single group at the top level.
                if of_all.first() == Some(&true) {
                    answer.topics.retain(|topic| sees_topic(&rights, &topic.name));
                }
                refused.into_iter().for_each(|(place, group)| answer.groups.insert(place, group));
            }
            (
                Self::DescribeShareGroupOffsets { rights, topics, refused },
                ResponseKind::DescribeShareGroupOffsets(answer),
            ) => {
                let told = answer.groups.iter_mut().zip(topics);
                for (group, topics) in told.filter(|(group, _)| group.error_code == 0) {
                    match topics {
                        Some(refused) => group.topics.extend(refused),
                        None => group.topics.retain(|topic| sees_topic(&rights, &topic.topic_name)),
                    }
                }
                refused.into_iter().for_each(|(place, group)| answer.groups.insert(place, group));
            }
            (Self::AlterShareGroupOffsets(refused), ResponseKind::AlterShareGroupOffsets(answer))
                if answer.error_code == 0 =>
            {
                answer.responses.splice(..0, refused);
            }
            (Self::DeleteShareGroupOffsets(refused), ResponseKind::DeleteShareGroupOffsets(answer))
                if answer.error_code == 0 =>
            {
                answer.responses.splice(..0, refused);
            }
            _ => {}
        }
    }
}

/// The authorization results for all pending coordinator responses.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rests(FxHashMap<ReplyTo, Rest>);

impl Rests {
    /// Stores the results until the coordinator responds.
    pub(super) fn keep(&mut self, to: ReplyTo, rest: Rest) {
        self.0.insert(to, rest);
    }

    /// Merges the stored results into the responses among `effects`.
    pub(crate) fn join(&mut self, effects: &mut [Effect]) {
        if self.0.is_empty() {
            return;
        }
        for effect in effects {
            match effect {
                Effect::Reply { to, response: Response::Other(answer) } => {
                    if let Some(rest) = self.0.remove(to) {
                        rest.join(answer);
                    }
                }
                Effect::Close { to } => drop(self.0.remove(to)),
                _ => {}
            }
        }
    }

    /// Discards the results of a closed connection.
    pub(super) fn drop_connection(&mut self, gone: ConnectionId) {
        self.0.retain(|to, _| !matches!(to, ReplyTo::Client { connection, .. } if *connection == gone));
    }
}
