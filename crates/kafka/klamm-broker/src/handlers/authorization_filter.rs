//! Merges authorization results into coordinator responses.
//!
//! The coordinator sees only the authorized part of a request. The unauthorized entries are kept
//! here and merged into its response. For "all topics" requests, topics that the principal may not
//! describe are filtered out.

use klamm_common::{ConnectionId, Effect, ReplyTo};
use klamm_metadata::Authorizer;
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

use crate::auth_helper::can_describe_topic;

/// The authorization results to merge into one response.
#[derive(Debug, Clone)]
pub(crate) enum UnauthorizedResults {
    /// The unauthorized groups, which are listed last.
    DeleteGroups(Vec<DeletableGroupResult>),
    OffsetFetch {
        /// The authorizer for the requesting principal.
        authorizer: Authorizer,
        /// For each authorized group, whether all topics were requested.
        all_topics: Vec<bool>,
        /// The unauthorized groups and their positions in the response, in ascending order.
        unauthorized: Vec<(usize, OffsetFetchResponseGroup)>,
    },
    DescribeShareGroupOffsets {
        /// The authorizer for the requesting principal.
        authorizer: Authorizer,
        /// For each authorized group, its unauthorized topics, or `None` if all topics were
        /// requested.
        topics: Vec<Option<Vec<DescribeShareGroupOffsetsResponseTopic>>>,
        /// The unauthorized groups and their positions in the response, in ascending order.
        unauthorized: Vec<(usize, DescribeShareGroupOffsetsResponseGroup)>,
    },
    /// The unauthorized topics, which are listed first.
    AlterShareGroupOffsets(Vec<AlterShareGroupOffsetsResponseTopic>),
    /// The unauthorized topics, which are listed first.
    DeleteShareGroupOffsets(Vec<DeleteShareGroupOffsetsResponseTopic>),
}

impl UnauthorizedResults {
    fn merge_into(self, response: &mut ResponseKind) {
        match (self, response) {
            (Self::DeleteGroups(unauthorized), ResponseKind::DeleteGroups(response)) => {
                response.results.extend(unauthorized);
            }
            (
                Self::OffsetFetch { authorizer, all_topics, unauthorized },
                ResponseKind::OffsetFetch(response),
            ) => {
                for (group, _) in
                    response.groups.iter_mut().zip(&all_topics).filter(|(_, all_topics)| **all_topics)
                {
                    group.topics.retain(|topic| can_describe_topic(&authorizer, &topic.name));
                }
                // Older versions have a single group at the top level.
                if all_topics.first() == Some(&true) {
                    response.topics.retain(|topic| can_describe_topic(&authorizer, &topic.name));
                }
                unauthorized
                    .into_iter()
                    .for_each(|(position, group)| response.groups.insert(position, group));
            }
            (
                Self::DescribeShareGroupOffsets { authorizer, topics, unauthorized },
                ResponseKind::DescribeShareGroupOffsets(response),
            ) => {
                let described = response.groups.iter_mut().zip(topics);
                for (group, topics) in described.filter(|(group, _)| group.error_code == 0) {
                    match topics {
                        Some(unauthorized) => group.topics.extend(unauthorized),
                        None => {
                            group.topics.retain(|topic| can_describe_topic(&authorizer, &topic.topic_name))
                        }
                    }
                }
                unauthorized
                    .into_iter()
                    .for_each(|(position, group)| response.groups.insert(position, group));
            }
            (Self::AlterShareGroupOffsets(unauthorized), ResponseKind::AlterShareGroupOffsets(response))
                if response.error_code == 0 =>
            {
                response.responses.splice(..0, unauthorized);
            }
            (
                Self::DeleteShareGroupOffsets(unauthorized),
                ResponseKind::DeleteShareGroupOffsets(response),
            ) if response.error_code == 0 => {
                response.responses.splice(..0, unauthorized);
            }
            _ => {}
        }
    }
}

/// The authorization results for all pending coordinator responses.
#[derive(Debug, Clone, Default)]
pub(crate) struct AuthorizationFilter(FxHashMap<ReplyTo, UnauthorizedResults>);

impl AuthorizationFilter {
    /// Stores the results until the coordinator responds.
    pub(super) fn insert(&mut self, to: ReplyTo, results: UnauthorizedResults) {
        self.0.insert(to, results);
    }

    /// Merges the stored results into the responses among `effects`.
    pub(crate) fn apply(&mut self, effects: &mut [Effect]) {
        if self.0.is_empty() {
            return;
        }
        for effect in effects {
            match effect {
                Effect::Reply { to, response: Response::Other(response) } => {
                    if let Some(results) = self.0.remove(to) {
                        results.merge_into(response);
                    }
                }
                Effect::Close { to } => drop(self.0.remove(to)),
                _ => {}
            }
        }
    }

    /// Discards the results of a closed connection.
    pub(super) fn drop_connection(&mut self, closed: ConnectionId) {
        self.0.retain(|to, _| !matches!(to, ReplyTo::Client { connection, .. } if *connection == closed));
    }
}
